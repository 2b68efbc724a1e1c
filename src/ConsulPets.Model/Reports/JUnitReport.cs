using System.Globalization;
using System.Xml.Linq;

namespace ConsulPets.Reports;

/// <summary>
/// A report in the JUnit schema of Apache Ant. It has one suite, because Azure DevOps merges several.
/// </summary>
internal static class JUnitReport
{
    public static string Render(Report report)
    {
        XElement[] cases =
        [
            .. report.Sets.SelectMany(set => set.Checks.Select(check => RenderTestCase(report, set, check))),
        ];
        IEnumerable<string> findings = report.Sets.SelectMany(static set =>
            set.Findings.Select(check => ReportText.DescribeFinding(set, check))
        );
        var suite = new XElement(
            "testsuite",
            new XAttribute("id", 0),
            new XAttribute("package", "ConsulPets"),
            new XAttribute("name", "ConsulPets"),
            new XAttribute("hostname", "localhost"),
            new XAttribute("timestamp", report.Started.UtcDateTime.ToString("s", CultureInfo.InvariantCulture)),
            new XAttribute("time", report.Duration.TotalSeconds.ToString("F3", CultureInfo.InvariantCulture)),
            new XAttribute("tests", cases.Length),
            new XAttribute("failures", cases.Elements("failure").Count()),
            new XAttribute("errors", cases.Elements("error").Count()),
            new XAttribute("skipped", cases.Elements("skipped").Count()),
            new XElement("properties"),
            cases,
            // The schema has no other place for warnings.
            new XElement("system-out", string.Join('\n', findings)),
            new XElement("system-err")
        );
        return $"{new XDeclaration("1.0", "utf-8", null)}\n{new XElement("testsuites", suite)}\n";
    }

    private static XElement RenderTestCase(Report report, ReportedSet set, ConsulPetSetCheck check)
    {
        var message = new XAttribute("message", ReportText.Sanitize(check.Detail));
        var testCase = new XElement(
            "testcase",
            new XAttribute("classname", ReportText.Sanitize(set.Name)),
            new XAttribute("name", ReportText.Sanitize($"{check.Name} of {set.Name}")),
            new XAttribute("time", 0)
        );
        if (report.IsFailure(check))
        {
            string elementName = check.Result == CheckResult.Unknown ? "error" : "failure";
            var type = new XAttribute("type", check.Result);
            testCase.Add(new XElement(elementName, message, type, ReportText.DescribeFinding(set, check)));
        }

        if (check.Result == CheckResult.Skipped)
        {
            testCase.Add(new XElement("skipped", message));
        }

        return testCase;
    }
}
