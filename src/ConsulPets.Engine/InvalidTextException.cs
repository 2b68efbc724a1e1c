namespace ConsulPets.Engine;

/// <summary>The bytes of a file are not text. The code that catches this adds the name of the file.</summary>
internal sealed class InvalidTextException() : IOException("The content is not valid UTF-8 text.");
