#!/usr/bin/env bash
# Runs features of the tier "all", and keeps the result of each case, so that the next run does only what has not passed. tests/README.md has the details.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

scenarios=ConsulPets.Cluster.Tests

# Prints each test class of the scenarios with its feature, which is its folder.
classes() {
  (cd "tests/$scenarios" && grep -roE --include '*.cs' 'class \w+(Scenario|Tests)\b' -- */) | sed -E 's|^([^/]+)/.*class (.*)|\2\t\1|'
}

features="Simulations $(classes | cut -f 2 | sort -u | paste -sd ' ') Units Pester"

usage() {
  cat >&2 <<END
usage: scenarios.sh [--again | --list | --status] all | FEATURE... [options of dotnet test]
  --again    also run the cases that have passed
  --list     build, and count the cases without running them
  --status   only print the summary, also during a run
The features are: $features
END
  exit 2
}

is_chosen() { [[ " $chosen " == *" $1 "* ]]; }

# Prints the test projects of the chosen features.
projects() {
  if is_chosen Units; then
    basename -a tests/*.Tests | grep -vx "$scenarios"
  elif is_chosen Simulations; then
    echo ConsulPets.Model.Tests
  fi
  if [ -n "$filter" ]; then echo "$scenarios"; fi
}

# Results count only for the same Consul, and for the same variables that change what a case does.
open_results() {
  local consul variable
  consul=$(. tests/cluster/lib/all.sh && find_consul_binary && echo "${consul_version:?}")
  folder=$(realpath -m "${CONSULPETS_TEST_RESULTS:-TestResults}/consul-$consul")
  for variable in CONSULPETS_TEST_{MATRIX,SETS,STORMS}; do folder+=${!variable:+-${variable##*_}-${!variable}}; done
  mkdir -p "$folder"
  touch "$folder/results.tsv"
  printf 'Pester\tPester\tPester\n' >"$folder/Pester.cases"
  CONSULPETS_RECORD_COMMIT=$(git describe --always --dirty --exclude '*')
  export CONSULPETS_RECORD_COMMIT CONSULPETS_RECORD_CONSUL=$consul CONSULPETS_RECORD_FOLDER=$folder CONSULPETS_RECORD_NAMESPACES=$folder/namespaces.$$
}

# Prints the feature, the last result, its commit, the ID, and the name of each chosen case.
cases() {
  classes | awk -F '\t' -v OFS='\t' -v chosen=" $chosen " '
    input == "classes" { features[$1] = $2; next }
    input == "results" { results[$1] = $2; commits[$1] = $5; next }
    {
      count = split($2, parts, ".")
      feature = "Units"
      if ($2 == "Pester") feature = $2
      if ($2 ~ /\.Simulation\./) feature = "Simulations"
      if (parts[2] == "Cluster") feature = features[parts[count]]
      # A class whose name ends with neither Scenario nor Tests has no feature. It remains in the total.
      if (feature == "" || index(chosen, " " feature " ")) print feature, results[$1], commits[$1], $1, $3
    }
  ' input=classes - input=results "$folder/results.tsv" input=cases "$folder"/*.cases
}

# Prints the chosen features with a case that has not passed.
unfinished() { cases | awk -F '\t' '$2 != "passed" { print $1 }' | sort -u; }

# Fails unless each chosen feature has cases, and all have passed.
summarize() {
  echo "The results are in $folder"
  cases | awk -F '\t' -v chosen="$chosen" -v commit="$CONSULPETS_RECORD_COMMIT" '
    $2 == "failed" || $2 == "skipped" { print $2 ": " $5 }
    $2 == "passed" && $3 != commit { earlier++ }
    { state = ($2 == "passed" || $2 == "failed") ? $2 : "remain"; count[$1, state]++; count["total", state]++ }
    END {
      rows = split(chosen " total", names, " ")
      for (row = 1; row <= rows; row++) {
        name = names[row]
        printf "%-13s %5d passed, %3d failed, %5d remain\n", name, count[name, "passed"], count[name, "failed"], count[name, "remain"]
        if (!count[name, "passed"] || count[name, "failed"] || count[name, "remain"]) status = 1
      }
      if (earlier) print earlier " passed with another commit. To repeat them, use --again."
      exit status
    }
  '
}

# The tier "quick" builds without analyzers.
build() {
  local target=ConsulPets.sln
  if ! is_chosen Pester && [ "$(projects | wc -l)" = 1 ]; then target=tests/$(projects); fi
  CONSULPETS_TEST_TIER=quick DOTNET_TieredPGO=0 dotnet build "$target" -c Release -m:1 --nologo -v q
}

list_cases() {
  local project output
  for project in $(projects); do
    output=$(CONSULPETS_RECORD_LIST=$folder/$project.cases dotnet test "tests/$project" -c Release --no-build 2>&1) || { echo "$output" >&2 && exit 1; }
  done
}

# run_tests PROJECT FILTER
run_tests() { dotnet test "tests/$1" -c Release --no-build --filter "$2" "${options[@]}" 2>&1 | tee -a "$folder/output.log" || status=1; }

# A cluster that already runs is used as it is, because up.sh would replace it for another Consul.
use_cluster() {
  local running
  running=$(. tests/cluster/lib/all.sh && if is_running api-server; then echo "${admin_kubeconfig:?}"; fi)
  export CONSULPETS_TEST_KUBECONFIG=${CONSULPETS_TEST_KUBECONFIG:-$running}
  if [ -z "$CONSULPETS_TEST_KUBECONFIG" ]; then trap 'tests/cluster/down.sh >&2' EXIT; fi
  . tests/cluster/environment.sh
}

# The servers of a killed run would slow down this one. The name of each file ends with the process ID of its run.
delete_old_namespaces() {
  local file
  for file in "$folder"/namespaces.*; do
    if [ -f "$file" ] && [ ! -d "/proc/${file##*.}" ]; then
      xargs kubectl --kubeconfig "$CONSULPETS_TEST_KUBECONFIG" delete namespace --ignore-not-found --wait=false <"$file"
      rm "$file"
    fi
  done
}

# The tests of Pester depend on their order, so they count as one case.
run_pester() {
  local result=passed started=$SECONDS
  export CONSULPETS_TEST_WINDOWS
  { dotnet tool restore && CONSULPETS_TEST_WINDOWS=$(tests/hosts/windows.sh) && tests/pester.sh; } 2>&1 | tee -a "$folder/output.log" || result=failed
  printf 'Pester\t%s\t%s\t%s\t%s\tPester\n' "$result" $((SECONDS - started)) "$CONSULPETS_RECORD_CONSUL" "$CONSULPETS_RECORD_COMMIT" >>"$folder/results.tsv"
}

# The scenarios of all features share one process, so that no feature waits for the longest scenario of another.
run() {
  local rest project
  rest=$(unfinished)
  if grep -qx Simulations <<<"$rest"; then run_tests ConsulPets.Model.Tests 'FullyQualifiedName~.Simulation.'; fi
  # Some tests of Units and Pester also need the cluster or its programs.
  if grep -qvxE '(Simulations)?' <<<"$rest"; then
    use_cluster
    delete_old_namespaces
  fi
  if grep -qvxE '(Simulations|Units|Pester)?' <<<"$rest"; then run_tests "$scenarios" "$filter"; fi
  if grep -qx Units <<<"$rest"; then
    for project in $(projects | grep -vx "$scenarios"); do run_tests "$project" 'FullyQualifiedName!~.Simulation.'; done
  fi
  if grep -qx Pester <<<"$rest"; then run_pester; fi
}

mode=run chosen="" status=0
case "${1:-}" in --again | --list | --status) mode=${1#--} && shift ;; esac
while [[ ${1:--} != -* ]]; do
  [[ " all $features " == *" $1 "* ]] || usage
  chosen+=" $1"
  shift
done
[ -n "$chosen" ] || usage
if is_chosen all; then chosen=$features; fi
options=("$@")
filter=$(classes | while read -r class feature; do if is_chosen "$feature"; then echo "FullyQualifiedName~.$class."; fi; done | paste -sd '|')
export CONSULPETS_TEST_TIER=all

[ "$mode" = status ] || build
open_results
[ "$mode" = status ] || list_cases
if [ "$mode" = again ]; then cases | awk -F '\t' '$2 == "passed" { print $4 "\toutdated" }' >>"$folder/results.tsv"; fi
if [ "$mode" = run ] || [ "$mode" = again ]; then run; fi
summarize || [ "$mode" = list ]
exit "$status"
