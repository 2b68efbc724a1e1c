namespace ConsulPets;

/// <summary>The kind of an error. The names are those of PowerShell's ErrorCategory.</summary>
internal enum ErrorKind
{
    /// <summary>A parameter has a value that cannot be used.</summary>
    InvalidArgument,

    /// <summary>The current state does not allow the operation.</summary>
    InvalidOperation,

    /// <summary>An object with this name does not exist.</summary>
    ObjectNotFound,

    /// <summary>An object with this name exists already, or belongs to another owner.</summary>
    ResourceExists,

    /// <summary>Another operation uses the object. A retry can succeed.</summary>
    ResourceBusy,

    /// <summary>The object exists, but does not respond as it should.</summary>
    ResourceUnavailable,

    /// <summary>The account lacks a permission.</summary>
    PermissionDenied,

    /// <summary>The account's credentials are invalid.</summary>
    AuthenticationError,

    /// <summary>The network connection failed.</summary>
    ConnectionError,

    /// <summary>The operation took longer than the timeout.</summary>
    OperationTimeout,

    /// <summary>A file or a response cannot be read.</summary>
    InvalidData,
}
