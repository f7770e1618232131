name: quorate check
description: >-
  Fail the job if an etcd, ZooKeeper, Consul or Vault cluster has a problem.
  By default it is the gate `serving`, which a warning such as a dead member fails.

inputs:
  target:
    description: >-
      Names in the config file, or URLs such as etcd://HOST:2379, separated by spaces.
      Default: all clusters of `config`.
  config:
    description: Path of the config file
  fail-on:
    description: "Severity that fails the job: warning, critical or never. If empty: that of the config file, or critical."
    default: warning
  only:
    description: >-
      Run only these checks or verdicts, separated by commas, such as serving,data-safety.
      If empty: the selection of the config file, or all checks.
    default: serving
  skip:
    description: Do not run these checks, separated by commas
  timeout:
    description: Time limit for the check, such as 10s
  reports:
    description: Files to write, one FORMAT=PATH on each line, such as junit=quorate.xml
  version:
    description: "Version of quorate. Default: the version of this action."
  sha256:
    description: "Checksum of the release archive. Default: the one in SHA256SUMS of the release."
  download-url:
    description: "URL below which vVERSION/FILE are the files of a release. Default: the releases of this action's repository."

outputs:
  exit-code:
    description: Exit code of `quorate check`; 65 for a wrong checksum, 69 for a failed download
    value: ${{ steps.check.outputs.exit-code }}

runs:
  using: composite
  steps:
    - id: check
      shell: bash
      run: '"$GITHUB_ACTION_PATH/packaging/gate"'
      env:
        INPUT_TARGET: ${{ inputs.target }}
        INPUT_CONFIG: ${{ inputs.config }}
        INPUT_FAIL_ON: ${{ inputs.fail-on }}
        INPUT_ONLY: ${{ inputs.only }}
        INPUT_SKIP: ${{ inputs.skip }}
        INPUT_TIMEOUT: ${{ inputs.timeout }}
        INPUT_REPORTS: ${{ inputs.reports }}
        INPUT_VERSION: ${{ inputs.version }}
        INPUT_SHA256: ${{ inputs.sha256 }}
        # With `uses: ./`, the action has no repository of its own.
        INPUT_DOWNLOAD_URL: >-
          ${{ inputs.download-url || format('{0}/{1}/releases/download', github.server_url, github.action_repository || github.repository) }}
