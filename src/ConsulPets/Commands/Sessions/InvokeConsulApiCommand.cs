using System.Management.Automation;
using System.Text;
using ConsulPets.Completion;
using ConsulPets.Diagnostics;
using ConsulPets.Engine;
using ConsulPets.Engine.Sessions;
using ConsulPets.Hosting;

namespace ConsulPets.Commands;

/// <summary>Sends a request to Consul's HTTP API.</summary>
[Cmdlet(VerbsLifecycle.Invoke, "ConsulApi", DefaultParameterSetName = ByPetSet, SupportsShouldProcess = true)]
[OutputType(typeof(PSObject), typeof(string), typeof(ConsulApiResponse))]
public sealed class InvokeConsulApiCommand : AgentCmdlet
{
    private ApiRequest request = null!;
    private byte[]? body;
    private ApiShortcut? shortcut;

    [Parameter(Mandatory = true, Position = 0)]
    [ArgumentCompleter(typeof(ApiPathCompleter))]
    public string Path { get; set; } = string.Empty;

    [Parameter]
    [ValidateSet("Get", "Put", "Post", "Delete")]
    public string Method { get; set; } = "Get";

    [Parameter]
    [ValidateNotNull]
    public object? Body { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? InFile { get; set; }

    [Parameter]
    [ValidateNotNullOrEmpty]
    public string? OutFile { get; set; }

    [Parameter]
    public SwitchParameter Force { get; set; }

    [Parameter]
    public SwitchParameter FullResponse { get; set; }

    [Parameter]
    [ValidateRange(1, 86400)]
    public int TimeoutSeconds { get; set; }

    private bool HasWildcards => PetSet is not null && WildcardPattern.ContainsWildcardCharacters(PetSet.Name);

    private protected override void Validate()
    {
        shortcut = null;
        request = new ApiRequest(Method, Path);
        Refuse(
            Body is not null && InFile is not null,
            "-Body and -InFile cannot be used together.",
            "Omit one of them."
        );
        Refuse(
            !request.IsWrite && (Body ?? InFile) is not null,
            "A GET request cannot have a body.",
            "Specify a method, for example: -Method Put"
        );
        Refuse(
            request.IsEndless && (FullResponse || OutFile is not null),
            $"The response to {request} never ends.",
            "Omit -OutFile and -FullResponse."
        );
        Refuse(
            HasWildcards && (request.IsWrite || OutFile is not null),
            "-PetSet cannot contain wildcards if the command changes data or writes a file.",
            "Specify the name of one pet set."
        );
        body = Body is null ? null : ApiContent.Encode(Body);
        RequireForce(body);
    }

    private protected override async Task ProcessSetsAsync(ClusterConnection cluster)
    {
        CommandMemory memory = MemoryOf(cluster, PetSet);
        bool isPlain =
            (InFile ?? OutFile) is null
            && !request.IsEndless
            && !request.Address.StartsWith("v1/snapshot", StringComparison.Ordinal)
            && !HasWildcards;
        bool canStart =
            !request.IsWrite
            || (!request.ChangesSet && OrSession(PetSet) is not null && !await OnPipelineThreadAsync(ShowsAction));
        Task<ConsulApiResponse> SendAsync(ConsulClient agent, CancellationToken token) =>
            ReadAsync(agent, Call(Content(), null), token);
        using ApiShortcut? used = shortcut =
            isPlain && canStart ? new(memory, request, SendAsync, StopToken) { OnEarly = Detail } : null;
        if (shortcut is not null && await shortcut.TryAsync() is { } response)
        {
            await ShowAsync(response);
            return;
        }

        using var ahead = new ReadAhead(memory.Reads, StopToken);
        await ForEachPetSetAsync(
            cluster,
            PetSet ?? new PetSetReference((await FindOnePetSetAsync(cluster, null)).Name),
            set => ProcessAsync(cluster, set)
        );
    }

    private protected override async Task ProcessAsync(
        ConsulClient agent,
        ObservedConsul consul,
        PetSetObservation? observation
    )
    {
        using HttpContent? content = InFile is null ? Content() : Open(await ResolvePathAsync(InFile));

        // This buffers a file, so that the command sends what it has checked.
        byte[]? transaction =
            request.IsTransaction && content is not null ? await content.ReadAsByteArrayAsync(StopToken) : null;
        RequireForce(transaction);
        string? file = OutFile is null ? null : await ResolvePathAsync(OutFile);
        if (Directory.Exists(file) || (File.Exists(file) && !Force))
        {
            throw new ConsulPetsException(
                ErrorId.OutFileExists,
                $"'{file}' already exists.",
                "Specify a new file, or use -Force to replace a file.",
                file
            );
        }

        string size = content?.Headers.ContentLength is { } length
            ? FormattableString.Invariant($" with a {length}-byte body")
            : string.Empty;
        string saving = file is null ? string.Empty : $", and save the response to '{file}'";
        string action = $"Send {request}{size} to {observation?.Workload.FullName ?? agent.Name}{saving}";
        string? deleted =
            request.DeletedPrefixes(transaction) is [_, ..] prefixes && await OnPipelineThreadAsync(ShowsAction)
                ? $"\n{await agent.DescribeDeletedAsync(request, prefixes, StopToken)}"
                : null;
        if ((request.IsWrite || file is not null) && !await ConfirmAsync(action + deleted, $"{action}?{deleted}"))
        {
            return;
        }

        ApiCall call = Call(content, file);
        ConsulApiResponse response = null!;
        async Task SendAsync() =>
            response = await (
                shortcut?.SendAsync(agent)
                ?? (file is null ? ReadAsync(agent, call, StopToken) : SaveAsync(agent, call, file))
            );
        await (
            request.ChangesSet && observation is not null
                ? this.RecordAsync(Cluster!, observation.Workload, SendAsync, $"{request}")
                : SendAsync()
        );
        await ShowAsync(response);
    }

    private ByteArrayContent? Content() => body is null ? null : new ByteArrayContent(body);

    private ApiCall Call(HttpContent? content, string? file)
    {
        TimeSpan timeout = IsBound(nameof(TimeoutSeconds)) ? TimeSpan.FromSeconds(TimeoutSeconds) : request.Timeout;
        return new(request, content, timeout, HideSecrets, AcceptsRefusal: FullResponse && file is null, line =>
            WriteAsync(ApiContent.ForOutput(line))
        );
    }

    private static StreamContent Open(string file)
    {
        try
        {
            return new StreamContent(File.OpenRead(file));
        }
        catch (Exception exception) when (UserFile.IsProblem(exception))
        {
            throw UserFile.Unreadable(ErrorId.InFileUnreadable, file, "Specify a file that you can read.", exception);
        }
    }

    private async Task<ConsulApiResponse> ReadAsync(
        ConsulClient agent,
        ApiCall call,
        CancellationToken cancellationToken
    )
    {
        using var received = new MemoryStream();
        ConsulApiResponse response = await agent.InvokeAsync(call, received, cancellationToken);
        return response with
        {
            Content = ApiContent.Decode(received.ToArray(), request.IsRaw && response.StatusCode == 200),
        };
    }

    // The file is created first, because some responses cannot be requested again.
    private Task<ConsulApiResponse> SaveAsync(ConsulClient agent, ApiCall call, string file) =>
        UserFile.WriteAsync(
            file,
            Force,
            async temporary =>
            {
                using FileStream target = UserFile.CreateSecret(temporary);
                return await agent.InvokeAsync(call, target, StopToken);
            },
            ErrorId.OutFileUnwritable,
            "Specify a file in a folder that you can write to, on a disk with enough space."
        );

    private async Task ShowAsync(ConsulApiResponse response)
    {
        if (FullResponse)
        {
            await WriteAsync(response);
            return;
        }

        if (response.Headers.GetValueOrDefault("X-Consul-Results-Filtered-By-ACLs") == "true")
        {
            await WarnAsync("ACLs hide a part of the result. To see all of it, specify another token with -Token.");
        }

        if (response.StatusCode >= 400)
        {
            await WarnAsync(
                FormattableString.Invariant(
                    $"Consul reports a health problem (status {response.StatusCode}). The response has the details."
                )
            );
        }

        if (response.Content is { } content)
        {
            // A raw value is the content of a file, which must arrive unchanged also through a redirection.
            await WriteAllAsync(
                request.IsRaw ? [content] : (content as object[] ?? [content]).Select(ApiContent.ForOutput)
            );
        }
    }

    // A script that nobody watches does not wait for a list of keys.
    private bool ShowsAction() =>
        IsWhatIf()
        || (
            MyInvocation.BoundParameters.TryGetValue("Confirm", out object? confirm)
                ? LanguagePrimitives.IsTrue(confirm)
                : LanguagePrimitives.TryConvertTo(GetVariableValue("ConfirmPreference"), out ConfirmImpact impact)
                    && impact is ConfirmImpact.Low or ConfirmImpact.Medium
        );

    private void RequireForce(byte[]? content) =>
        Refuse(
            request.ReplacesAll(content) && !Force,
            $"{request} would delete or replace all keys.",
            $"Check the {(request.IsTransaction ? "key of delete-tree" : "path")}. "
                + "To send the request anyway, use -Force."
        );

    private string HideSecrets(string text)
    {
        var filter = new SecretFilter();
        filter.AddSecret(Encoding.UTF8.GetString(body ?? []));
        return filter.Clean(text);
    }

    private void Refuse(bool isInvalid, string message, string action)
    {
        if (isInvalid)
        {
            throw ErrorRecords.InvalidArgument(message, action, request.ToString());
        }
    }
}
