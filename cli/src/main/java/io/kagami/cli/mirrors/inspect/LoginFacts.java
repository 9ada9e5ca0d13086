package io.kagami.cli.mirrors.inspect;

import io.kagami.protocol.security.LoginReport;
import io.kagami.protocol.security.LoginReport.Login;
import io.kagami.protocol.security.LoginReport.State;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Prints the logins of a check. A report is null if they were not checked. */
final class LoginFacts {
    private LoginFacts() {}

    /** Empty if nobody needs a login. */
    static Optional<String> summary(LoginReport report) {
        if (report == null || (report.logins().isEmpty() && report.complete())) {
            return Optional.empty();
        }
        String age = report.logins().stream()
                .filter(login -> login.state() == State.PROVEN && login.importAgeMs() != null)
                .map(Login::importAgeMs)
                .max(Long::compare)
                .map(ms -> " (imported " + Duration.ofMillis(ms).toMinutes() + " min ago)")
                .orElse("");
        return Optional.of(report.count(State.PROVEN) + " proven" + age + ", " + report.count(State.UNPROVEN)
                + " unproven, " + report.count(State.LOCKED_OUT) + " locked out"
                + (report.complete() ? "" : "; the source may have more"));
    }

    static LoginsJson json(LoginReport report, List<ClientTrial.Outcome> tried) {
        if (report == null) {
            return null;
        }
        return new LoginsJson(
                report.count(State.PROVEN),
                report.count(State.UNPROVEN),
                report.count(State.LOCKED_OUT),
                report.complete(),
                report.logins().stream().map(LoginFacts::principal).toList(),
                tried.stream().map(LoginFacts::file).toList());
    }

    record LoginsJson(
            long proven,
            long unproven,
            long lockedOut,
            boolean complete,
            List<PrincipalJson> principals,
            List<FileJson> files) {}

    private static PrincipalJson principal(Login login) {
        return new PrincipalJson(
                login.principal(),
                login.state().name(),
                login.cause() == null ? null : login.cause().code(),
                login.importAgeMs());
    }

    record PrincipalJson(String principal, String state, String code, Long importAgeMs) {}

    private static FileJson file(ClientTrial.Outcome outcome) {
        return new FileJson(
                outcome.file(),
                outcome.login().principal(),
                outcome.login().state().name(),
                outcome.listeners());
    }

    record FileJson(String file, String principal, String state, List<String> listeners) {}
}
