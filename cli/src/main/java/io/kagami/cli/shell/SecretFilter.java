package io.kagami.cli.shell;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Recognizes lines that may contain a secret. It prefers a false alarm to a stored secret. */
final class SecretFilter {
    private static final Pattern SENSITIVE = Pattern.compile(
            "(?i)pass|pwd|secret|jaas|scram|token|credential|key|auth|bearer|private|login|sasl\\.|ssl\\.|-----BEGIN"
                    // a JSON web token, and user:password@host
                    + "|(?-i:eyJ)|:[^\\s:@]*@");

    /** The values of these options name resources, files or config keys, such as the topic {@code password-resets}. */
    private static final Set<String> NAME_OPTIONS = Set.of(
            "--mirror",
            "--topic",
            "--topics",
            "--exclude",
            "--group",
            "--entity-name",
            "--principal",
            "--allow-principal",
            "--deny-principal",
            "--command-config",
            "--mirror-config",
            "--add-config-file",
            "--delete-config");

    private static final Pattern NAME = Pattern.compile("[\\w./~*][\\w./~*,:-]*");

    private static final Set<String> CONNECTION_OPTIONS = Set.of("--bootstrap-server", "--command-config");
    private static final Pattern USERS_OPTION =
            Pattern.compile("--(json|yes|help)|--(bootstrap-server|command-config)(=.*)?");

    private SecretFilter() {}

    /** Examines the words after quote removal, so quotes inside a key do not hide it. */
    static boolean mayContainSecret(Words line) {
        List<Words.Word> words = line.all();
        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i).text();
            boolean name = i > 0
                    && NAME_OPTIONS.contains(words.get(i - 1).text())
                    && NAME.matcher(word).matches();
            if (!name && SENSITIVE.matcher(word).find()) {
                return true;
            }
        }
        return SENSITIVE.matcher(line.comment()).find() || hasStrayUsersArgument(line.command());
    }

    /** The command {@code users} takes a subcommand and a name. Any further word may be a password. */
    private static boolean hasStrayUsersArgument(List<Words.Word> command) {
        if (command.isEmpty() || !command.get(0).text().equals("users")) {
            return false;
        }
        return IntStream.range(1, command.size())
                        .filter(i ->
                                !USERS_OPTION.matcher(command.get(i).text()).matches())
                        .filter(i ->
                                !CONNECTION_OPTIONS.contains(command.get(i - 1).text()))
                        .count()
                > 2;
    }
}
