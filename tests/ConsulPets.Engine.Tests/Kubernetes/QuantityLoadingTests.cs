using System.Reflection;
using System.Runtime.Loader;

namespace ConsulPets.Engine.Tests.Kubernetes;

public class QuantityLoadingTests
{
    [Theory]
    [InlineData(null, false)]
    [InlineData("1Gi", true)]
    public void KubernetesClient_is_loaded_only_to_parse_a_value(string? text, bool isLoaded)
    {
        var context = new RecordingContext();
        Assembly engine = context.LoadFromAssemblyPath(typeof(Quantity).Assembly.Location);
        MethodInfo parse = engine.GetType(typeof(Quantity).FullName!)!.GetMethod(nameof(Quantity.ParseBytes))!;

        parse.Invoke(null, [text]);

        Assert.Equal(isLoaded, context.RequestedNames.Contains("KubernetesClient.Aot"));
    }

    private sealed class RecordingContext : AssemblyLoadContext
    {
        public List<string?> RequestedNames { get; } = [];

        protected override Assembly? Load(AssemblyName assemblyName)
        {
            RequestedNames.Add(assemblyName.Name);
            return null;
        }
    }
}
