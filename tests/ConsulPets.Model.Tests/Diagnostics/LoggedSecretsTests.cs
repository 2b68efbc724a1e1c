namespace ConsulPets.Model.Tests.Diagnostics;

public sealed class LoggedSecretsTests
{
    [Theory]
    [InlineData("amqp://app:<se/sa#me>@mq/")]
    [InlineData("postgres://app@corp:<se@sa/me>@db:5432/shop")]
    [InlineData("https://<0123456789abcdef0123>@sentry.example/1")]
    [InlineData("app:<se:sa@me>@tcp(db:3306)/shop")]
    [InlineData("app:<sesame>@unix(/run/mysql.sock)/shop")]
    [InlineData("app:<sesame>@/shop")]
    [InlineData("app:<sesame>@db:5432/shop")]
    [InlineData("jdbc:oracle:thin:scott/<sesame>@db:1521/shop")]
    [InlineData("scott/<sesame>@//db:1521/shop")]
    [InlineData("Uid=sa;Pwd=<sesame>")]
    [InlineData("Uid=sa;PWD={<se;sa me>};Server=db")]
    [InlineData("User Id=sa;Password=<open sesame>;Server=db")]
    [InlineData("map[Authorization:[Bearer <sesame>] X-Consul-Token:[<sesame>] Accept:[json]]")]
    [InlineData("rejected Bearer <sesame123>")]
    [InlineData("rejected Basic <YXBwOnNlc2FtZQ==>")]
    [InlineData("authorization: Token <sesame>")]
    [InlineData("Cookie: <theme=dark; sid=sesame>")]
    [InlineData("ACL not found for token <dddddddd-0004-4000-8000-000000000004>")]
    [InlineData("invalid API key '<sesame0123456789>'")]
    [InlineData("Incorrect API key provided: <sesame0123456789>")]
    [InlineData("login with password '<open sesame>' failed")]
    [InlineData("login with password <sesame1> failed")]
    [InlineData("""{"pass":"<sesame>","pwd":"<sesame>","auth":"<sesame>"}""")]
    [InlineData("""{\"dbPass\":\"<sesame>\"}""")]
    [InlineData("""{"password":<123456>}""")]
    [InlineData("""{"password"=>"<sesame>", :token => '<sesame>'}""")]
    [InlineData("[password] => <sesame>")]
    [InlineData("{'password': b'<sesame>'} ('password', '<sesame>')")]
    [InlineData("""Config { password: Some("<sesame>"), token: Some("<sesame1>") }""")]
    [InlineData("DBPASS=<sesame> LDAP_PW=<sesame>")]
    [InlineData("https://blob.example/c?sv=1&sig=<sesame>")]
    [InlineData("/o?X-Amz-Signature=<sesame> /maps?key=<sesame0123456789>")]
    [InlineData("{User:app Password:<sesame> Token:<sesame> Host:db}")]
    [InlineData("login failed, password: <sesame>")]
    [InlineData("password: <sesame> host: db")]
    [InlineData("password: <openSesame> does not work")]
    [InlineData("api_key: <SESAMEsesame>")]
    [InlineData("CREATE USER app IDENTIFIED BY '<sesame>'")]
    [InlineData("mysql -u app -p<sesame> shop")]
    [InlineData("redis-cli -h cache -a <sesame> ping")]
    [InlineData("https://hooks.slack.com/services/<T0/B0/sesame>")]
    [InlineData("-----BEGIN RSA PRIVATE KEY-----< sesame>")]
    [InlineData("postgres://app:<123/Zq8x>@db/x")]
    [InlineData("config/db/password:<CorrectHorse>")]
    [InlineData("shop.example.com/db/auth:<Zq8xK2mw>")]
    [InlineData("xfreerdp /password:<CorrectHorse>")]
    public void Marked_secret_is_hidden_and_the_rest_stays(string line)
    {
        var marks = new System.Text.RegularExpressions.Regex("<(.*?)>");
        Assert.Equal(
            $"ERROR at {marks.Replace(line, "[hidden]")}",
            SecretPatterns.Hide($"ERROR at {marks.Replace(line, "$1")}")
        );
    }

    [Fact]
    public void Password_in_XML_is_hidden() =>
        Assert.Equal("<password>[hidden]</password>", SecretPatterns.Hide("<password>sesame</password>"));

    [Fact]
    public void Token_is_recognized_by_its_prefix() =>
        Assert.All(
            "s. hvr. ghp_ github_pat_ glpat- xoxb- sk_live_ sk-proj- AIza ya29. npm_ SG. AKIA".Split(' '),
            static prefix => Assert.Equal("got [hidden]", SecretPatterns.Hide($"got {prefix}SESAME0123456789SESAME01"))
        );

    [Theory]
    [InlineData("password authentication failed for user \"app\"")]
    [InlineData("Access denied for user 'app'@'10.0.0.1' (using password: YES)")]
    [InlineData("cannot read password: inappropriate ioctl for device")]
    [InlineData("invalid field password: required")]
    [InlineData("cannot check password: crypto/bcrypt: hash too short")]
    [InlineData("cannot get token: AccessDeniedException")]
    [InlineData("cannot renew token: context deadline exceeded")]
    [InlineData("missing Bearer token, and Basic authentication is off")]
    [InlineData("failed authorization: token expired")]
    [InlineData("Unexpected token '<' in JSON")]
    [InlineData("token with AccessorID 'dddddddd-0004-4000-8000-000000000004' lacks permission 'key:read'")]
    [InlineData("secret \"consul-gossip-key-2026\" not found")]
    [InlineData("cannot pull registry:5000/shop/web:1.2@sha256:0123abcd")]
    [InlineData("GET http://registry:4873/@shop/web and http://web:80/users/me@example.com")]
    [InlineData("at s.handleIncomingConnection (shop/web@v1.2.3/main.go:12)")]
    [InlineData("--- PASS: TestLogin bypass=always pass=2 PWD=/app auth=failed sig=SIGTERM")]
    [InlineData("at Token::parse and auth:8080, see mailto:ops@example.com")]
    [InlineData("""missing fields ["password", "username"]""")]
    [InlineData("""Failed to pull image "example.com/acme/auth:main-3fa9c1" for app""")]
    public void Ordinary_error_stays(string line) => Assert.Equal(line, SecretPatterns.Hide(line));

    [Fact]
    public void Guess_does_not_reject_a_configuration() =>
        Assert.Empty(SecretPatterns.Find("""{"node_meta":{"auth":"ldap","pass":"first"}}"""));

    [Fact]
    public async Task Long_line_does_not_block_a_command()
    {
        foreach (string part in (string[])["a", "a:", "a/", "://a:", " ", "pwd:[", "pass ", "mysql ", "sk-"])
        {
            string line = string.Concat(Enumerable.Repeat(part, 200_000 / part.Length));
            await Task.Run(() => SecretPatterns.Hide(line)).WaitAsync(TimeSpan.FromMinutes(1));
        }
    }
}
