package io.kagami.cli.mirrors.manage;

import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ConfigDiff;
import io.kagami.protocol.MirrorMessages.MirrorDiff;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Wire;
import java.util.ArrayList;
import java.util.List;

/** The diff that {@code kagami mirrors apply} prints. */
record ApplyView(ApplyClusterMirrorsResponse response, boolean dryRun) {
    private enum Action {
        CREATE,
        UPDATE,
        NONE
    }

    private static Action action(MirrorDiff diff) {
        return diff.created() ? Action.CREATE : diff.changes().isEmpty() ? Action.NONE : Action.UPDATE;
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>();
        for (MirrorDiff diff : response.mirrors()) {
            String would = dryRun ? "would be " : "";
            String outcome = switch (action(diff)) {
                case CREATE -> would + "created";
                case UPDATE -> would + "updated";
                case NONE -> "unchanged";
            };
            lines.add("Mirror " + diff.mirror() + ": " + outcome);
            diff.changes().forEach(change -> lines.add("  " + line(change)));
        }
        response.unlisted().forEach(name -> lines.add("Mirror " + name + ": not in the file, left unchanged"));
        return lines.isEmpty()
                ? List.of("The file lists no mirrors.")
                : lines.stream().map(Printable::text).toList();
    }

    private static String line(ConfigDiff change) {
        String before = change.secret() ? "(hidden)" : change.before();
        String after = change.secret() ? "(hidden)" : change.after();
        return switch (change.kind()) {
            case ADDED -> "+ " + change.key() + ": " + after;
            case REMOVED -> "- " + change.key() + ": " + before;
            case CHANGED, UNKNOWN -> "~ " + change.key() + ": " + before + " -> " + after;
            case UNDISCLOSED -> "? " + change.key() + ": (hidden; stored only if it differs)";
        };
    }

    ApplyJson json(List<String> problems) {
        return new ApplyJson(
                dryRun,
                error(response.errorCode()),
                response.errorMessage(),
                problems,
                response.mirrors().stream().map(ApplyView::mirrorJson).toList(),
                response.unlisted());
    }

    record ApplyJson(
            boolean dryRun,
            String error,
            String message,
            List<String> problems,
            List<MirrorJson> mirrors,
            List<String> unlisted) {}

    private static MirrorJson mirrorJson(MirrorDiff diff) {
        return new MirrorJson(
                diff.mirror(), action(diff).name(), error(diff.errorCode()), diff.changes(), diff.warnings());
    }

    record MirrorJson(String mirror, String action, String error, List<ConfigDiff> changes, List<String> warnings) {}

    private static String error(short code) {
        return code == 0 ? null : Wire.errorName(code);
    }
}
