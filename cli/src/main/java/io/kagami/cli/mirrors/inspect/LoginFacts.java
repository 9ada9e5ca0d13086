package io.kagami.cli.mirrors.inspect;

import io.kagami.protocol.security.LoginReport;
import io.kagami.protocol.security.LoginReport.Login;
import io.kagami.protocol.security.LoginReport.State;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

    static Map<String, Object> json(LoginReport report, List<ClientTrial.Outcome> tried) {
        if (report == null) {
            return null;
        }
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("proven", report.count(State.PROVEN));
        map.put("unproven", report.count(State.UNPROVEN));
        map.put("lockedOut", report.count(State.LOCKED_OUT));
        map.put("complete", report.complete());
        map.put(
                "principals",
                report.logins().stream().map(LoginFacts::principal).toList());
        map.put("files", tried.stream().map(LoginFacts::file).toList());
        return map;
    }

    private static Map<String, Object> principal(Login login) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("principal", login.principal());
        map.put("state", login.state().name());
        map.put("code", login.cause() == null ? null : login.cause().code());
        map.put("importAgeMs", login.importAgeMs());
        return map;
    }

    private static Map<String, Object> file(ClientTrial.Outcome outcome) {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("file", outcome.file());
        map.put("principal", outcome.login().principal());
        map.put("state", outcome.login().state().name());
        map.put("listeners", outcome.listeners());
        return map;
    }
}
