name: ConsulPets
description: Installs ConsulPets, and fails the step unless Consul is healthy. Can run your PowerShell script instead.

inputs:
  source:
    description: A folder with the .nupkg file, the address of a NuGet feed, or the name of a registered PowerShell repository.
    required: true
  version:
    description: The version of the module, such as 1.2.3. The default is the version of this action.
  kubeconfig:
    description: The text of a kubeconfig, from a secret. The default, "runner", selects the kubeconfig of the runner. An empty value fails the step.
    # GitHub uses a default only if the input is omitted, and not for a secret that is empty or does not exist.
    default: runner
  token:
    description: A Consul ACL token, from a secret. The default, "runner", selects the token in the environment, or else the management token of the pet set. An empty value fails the step.
    default: runner
  script:
    description: PowerShell code that runs instead of the health gate.
  pet-set:
    description: The pet set to check, as name or namespace/name. The default is all pet sets in the namespace.
  warning-as-error:
    description: If true, warnings also fail the health gate.
  cold-start:
    description: If true, the health gate also fails if the set would not come back after the loss of all its Pods. If that check cannot run, the step only warns.
  deep:
    description: If true, the health gate adds the checks that cost time or need Pods, and also fails if one of them cannot run.
  report-path:
    description: The report files of the health gate, one on each line. Their names end with .html, .md, or .xml.

runs:
  using: composite
  steps:
    - id: main
      shell: pwsh
      env:
        INPUT_SOURCE: ${{ inputs.source }}
        INPUT_VERSION: ${{ inputs.version }}
        INPUT_KUBECONFIG: ${{ inputs.kubeconfig }}
        INPUT_TOKEN: ${{ inputs.token }}
        INPUT_SCRIPT: ${{ inputs.script }}
        INPUT_PET_SET: ${{ inputs.pet-set }}
        INPUT_WARNING_AS_ERROR: ${{ inputs.warning-as-error }}
        INPUT_COLD_START: ${{ inputs.cold-start }}
        INPUT_DEEP: ${{ inputs.deep }}
        INPUT_REPORT_PATH: ${{ inputs.report-path }}
      run: |
        & "$env:GITHUB_ACTION_PATH/action.ps1"

    # The runner ends a canceled step with SIGTERM and SIGKILL, after which the step cannot delete its file.
    - if: always() && steps.main.outputs.kubeconfig-file != ''
      shell: pwsh
      env:
        KUBECONFIG_FILE: ${{ steps.main.outputs.kubeconfig-file }}
      run: |
        [IO.File]::Delete($env:KUBECONFIG_FILE)
