namespace ConsulPets;

/// <summary>A test that needs the sandbox's Pods or Linux programs. Other systems skip it.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LinuxFactAttribute : FactAttribute
{
    public LinuxFactAttribute() => Skip = SkipReason;

    public static string? SkipReason =>
        OperatingSystem.IsLinux() ? null : "needs Linux: use WSL 2 or a virtual machine";
}

/// <inheritdoc cref="LinuxFactAttribute"/>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class LinuxTheoryAttribute : TheoryAttribute
{
    public LinuxTheoryAttribute() => Skip = LinuxFactAttribute.SkipReason;
}

/// <summary>A test that needs <c>sh</c>, symbolic links, or Unix file modes. Windows skips it.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class UnixFactAttribute : FactAttribute
{
    public UnixFactAttribute() => Skip = OperatingSystem.IsWindows() ? "needs Linux or macOS: use WSL 2" : null;
}
