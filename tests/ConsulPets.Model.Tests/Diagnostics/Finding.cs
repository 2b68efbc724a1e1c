namespace ConsulPets.Model.Tests.Diagnostics;

internal static class Finding
{
    public static void AssertShort(string detail)
    {
        int words = detail.Split(' ').Length;
        int quotations = detail.Count('"') / 2;
        Assert.True(words <= 60 && quotations <= 2, $"{words} words and {quotations} quotations: {detail}");
    }
}
