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

    [Parameter(ParameterSetName = ByPetSet)]
    [ValidateNotNullOrEmpty]
    [ArgumentCompleter(typeof(PetCompleter))]
    public string? Server { get; set; }

    [Parameter(Mandatory = true, ValueFromPipeline = true, ParameterSetName = nameof(InputObject))]
    [ServerRow]
    public ConsulPet? InputObject { get; set; }

    private protected override string? ServerName => PipedServer?.Name ?? Server;

    private protected override ConsulPet? PipedServer => InputObject;

    private protected override bool ChangesCluster => request.IsWrite;

    private bool HasWildcards => PetSet is not null && WildcardPattern.ContainsWildcardCharacters(PetSet.Name);

    private protected override void Validate()
    {
        shortcut = null;
        request = new ApiRequest(Method, Path);
        ThrowIf(
            Body is not null && InFile is not null,
            "-Body and -InFile cannot be used together.",
            "Omit one of them."
        );
        ThrowIf(
            !request.IsWrite && (Body is not null || InFile is not null),
            "A GET request cannot have a body.",
            "Specify a method, for example: -Method Put"
        );
        ThrowIf(
            request.IsStreaming && (FullResponse || OutFile is not null),
            $"The response to {request} never ends.",
            "Omit -OutFile and -FullResponse."
        );
        ThrowIf(
            HasWildcards && (request.IsWrite || OutFile is not null),
            "-PetSet cannot contain wildcards if the command changes data or writes a file.",
            "Specify the name of one pet set."
        );
        body = Body is null ? null : ApiContent.Encode(Body);
        RequireForceToReplaceAll(body);
    }

    private protected override async Task ProcessSetsAsync(ClusterConnection cluster)
    {
        if (ServerName is { } server)
        {
            await ProcessServerAsync(cluster, server);
            return;
        }

        CommandMemory cache = Resolver.GetCommandCache(cluster, PetSet);
        bool isSimpleRequest = IsSimpleRequest();
        bool canSendEarly = await CanSendEarlyAsync();
        using ApiShortcut? currentShortcut =
            isSimpleRequest && canSendEarly
                ? new ApiShortcut(cache, request, SendSimpleAsync, StopToken) { OnEarlyRequest = LogVerbose }
                : null;
        shortcut = currentShortcut;
        ConsulApiResponse? response = shortcut is null ? null : await shortcut.TrySendEarlyAsync();
        if (response is not null)
        {
            await WriteResponseAsync(response);
            return;
        }

        using var readAhead = new ReadAhead(cache.Reads, StopToken);
        PetSetReference? reference = PetSet;
        if (reference is null)
        {
            ObservedWorkload defaultSet = await Resolver.FindOnePetSetAsync(cluster, null);
            reference = new PetSetReference(defaultSet.Name);
        }

        await ForEachPetSetAsync(cluster, reference, set => ProcessAsync(cluster, set));

        Task<ConsulApiResponse> SendSimpleAsync(ConsulClient agent, CancellationToken cancellationToken) =>
            ReadAsync(agent, CreateCall(CreateContent(), null), cancellationToken);
    }

    private protected override Task ProcessAsync(
        ConsulClient agent,
        ObservedConsul consul,
        PetSetObservation? observation
    ) => SendAsync(agent, observation?.Workload, observation?.Workload.FullName ?? agent.Name);

    private async Task SendAsync(ConsulClient agent, ObservedWorkload? set, string target)
    {
        using HttpContent? content = InFile is null ? CreateContent() : OpenFile(await ResolvePathAsync(InFile));

        // This buffers a file, so that the command sends what it has checked.
        byte[]? transaction =
            request.IsTransaction && content is not null ? await content.ReadAsByteArrayAsync(StopToken) : null;
        RequireForceToReplaceAll(transaction);
        string? file = OutFile is null ? null : await ResolvePathAsync(OutFile);
        FilePaths.RequireNew(file, Force);

        string sizeNote = content?.Headers.ContentLength is { } length
            ? FormattableString.Invariant($" with a {length}-byte body")
            : string.Empty;
        string saveNote = file is null ? string.Empty : $", and save the response to '{file}'";
        string action = $"Send {request}{sizeNote} to {target}{saveNote}";
        string? deletedKeys = await DescribeDeletedKeysAsync(agent, transaction);
        bool needsConfirmation = request.IsWrite || file is not null;
        if (needsConfirmation && !await ConfirmAsync(action + deletedKeys, $"{action}?{deletedKeys}"))
        {
            return;
        }

        ApiCall call = CreateCall(content, file);
        ConsulApiResponse response = null!;
        if (request.ChangesSet && set is not null)
        {
            await this.RunWithEventsAsync(Cluster!, set, CallAsync, $"{request}");
        }
        else
        {
            await CallAsync();
        }

        await WriteResponseAsync(response);

        async Task CallAsync()
        {
            Task<ConsulApiResponse>? responseTask = shortcut?.SendAsync(agent);
            responseTask ??= file is null ? ReadAsync(agent, call, StopToken) : SaveAsync(agent, call, file);
            response = await responseTask;
        }
    }

    // The server need not know a leader, and no other server is asked instead.
    private async Task ProcessServerAsync(ClusterConnection cluster, string name)
    {
        PetSetReference? reference = PipedServer is null ? Resolver.DefaultToSession(PetSet) : new(PipedServer.PetSet);
        string namespaceName = Resolver.ResolveNamespace(cluster, PipedServer is null ? reference : null);
        IReadOnlyList<ObservedWorkload> sets = reference is null
            ? await cluster.Observer.FindWorkloadsAsync(namespaceName, null, StopToken)
            : [await cluster.Observer.GetWorkloadAsync(namespaceName, reference.Name, StopToken)];
        List<string> otherNames = [];
        foreach (ObservedWorkload set in sets)
        {
            IReadOnlyList<ObservedPod> pods = await cluster.Observer.ReadPodsAsync(set, StopToken);
            if (pods.FirstOrDefault(pod => pod.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) is { } server)
            {
                await SendAsync(cluster.Agent(set, server), set, $"{set.Namespace}/{server.Name}");
                return;
            }

            otherNames.AddRange(pods.Select(static pod => pod.Name));
        }

        throw ServerNotFoundError.Create(name, namespaceName, [], otherNames);
    }

    private bool IsSimpleRequest()
    {
        bool usesFile = InFile is not null || OutFile is not null;
        bool isStream = request.IsStreaming || request.Address.StartsWith("v1/snapshot", StringComparison.Ordinal);
        return !usesFile && !isStream && !HasWildcards;
    }

    // Returns whether the request can be sent before the command has observed the pet set.
    private async Task<bool> CanSendEarlyAsync()
    {
        if (!request.IsWrite)
        {
            return true;
        }

        if (request.ChangesSet || Resolver.DefaultToSession(PetSet) is null || ContextSwitch is not null)
        {
            return false;
        }

        return !await OnPipelineThreadAsync(IsWhatIfOrConfirm);
    }

    private async Task<string?> DescribeDeletedKeysAsync(ConsulClient agent, byte[]? transaction)
    {
        if (request.GetDeletedPrefixes(transaction) is not [_, ..] prefixes)
        {
            return null;
        }

        // A script that nobody watches does not wait for a list of keys.
        if (!await OnPipelineThreadAsync(IsWhatIfOrConfirm))
        {
            return null;
        }

        return "\n" + await agent.DescribeDeletedKeysAsync(request, prefixes, StopToken);
    }

    private ByteArrayContent? CreateContent() => body is null ? null : new ByteArrayContent(body);

    private ApiCall CreateCall(HttpContent? content, string? file)
    {
        TimeSpan timeout = IsBound(nameof(TimeoutSeconds)) ? TimeSpan.FromSeconds(TimeoutSeconds) : request.Timeout;
        return new ApiCall(request, content, timeout, HideSecrets, AcceptsRefusal: FullResponse && file is null, line =>
            WriteAsync(ApiContent.WithSafeView(line))
        );
    }

    private static StreamContent OpenFile(string file)
    {
        try
        {
            return new StreamContent(File.OpenRead(file));
        }
        catch (Exception exception) when (UserFile.IsFileError(exception))
        {
            throw UserFile.CreateReadError(
                ErrorId.InFileUnreadable,
                file,
                "Specify a file that you can read.",
                exception
            );
        }
    }

    private async Task<ConsulApiResponse> ReadAsync(
        ConsulClient agent,
        ApiCall call,
        CancellationToken cancellationToken
    )
    {
        using var responseBody = new MemoryStream();
        ConsulApiResponse response = await agent.InvokeAsync(call, responseBody, cancellationToken);
        return response with
        {
            Content = ApiContent.Decode(responseBody.ToArray(), request.IsRaw && response.StatusCode == 200),
        };
    }

    // The file is created first, because some responses cannot be requested again.
    private Task<ConsulApiResponse> SaveAsync(ConsulClient agent, ApiCall call, string file) =>
        UserFile.WriteAsync(
            file,
            Force,
            async temporaryPath =>
            {
                using FileStream target = UserFile.CreateSecret(temporaryPath);
                return await agent.InvokeAsync(call, target, StopToken);
            },
            ErrorId.OutFileUnwritable,
            "Specify a file in a folder that you can write to, on a disk with enough space."
        );

    private async Task WriteResponseAsync(ConsulApiResponse response)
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
            if (request.IsRaw)
            {
                await WriteAllAsync([content]);
                return;
            }

            object[] items = content as object[] ?? [content];
            await WriteAllAsync(items.Select(ApiContent.WithSafeView));
        }
    }

    private void RequireForceToReplaceAll(byte[]? content)
    {
        string subject = request.IsTransaction ? "key of delete-tree" : "path";
        ThrowIf(
            request.ReplacesAllKeys(content) && !Force,
            $"{request} would delete or replace all keys.",
            $"Check the {subject}. To send the request anyway, use -Force."
        );
    }

    private string HideSecrets(string text)
    {
        var filter = new SecretFilter();
        filter.AddSecret(Encoding.UTF8.GetString(body ?? []));
        return filter.Clean(text);
    }

    private void ThrowIf(bool isInvalid, string message, string action)
    {
        if (isInvalid)
        {
            throw ErrorRecords.InvalidArgument(message, action, request.ToString());
        }
    }
}
