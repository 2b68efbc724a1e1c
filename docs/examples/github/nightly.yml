# Checks all pet sets in the namespace every night, and keeps the reports.
# For the requirements, see docs/pipelines.md.
name: Check Consul
on:
  schedule:
    - cron: '17 3 * * *'
jobs:
  check:
    runs-on: self-hosted
    steps:
      - name: Remove earlier reports
        shell: pwsh
        run: if (Test-Path reports) { Remove-Item reports/consul.* }
      - name: Check Consul
        shell: pwsh
        env:
          KUBECONFIG: ${{ runner.temp }}/kubeconfig
          KUBECONFIG_TEXT: ${{ secrets.READER_KUBECONFIG }}
          CONSUL_HTTP_TOKEN: ${{ secrets.CHECK_TOKEN }}
        run: |
          Set-Content $env:KUBECONFIG $env:KUBECONFIG_TEXT
          Assert-ConsulPetSet -ReportPath reports/consul.html, reports/consul.xml
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with:
          name: consul-report
          path: reports
