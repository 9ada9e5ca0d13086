package io.kagami.cli.mirrors.manage;

import io.kagami.protocol.MirrorMessages.ApplyClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.ConfigDiff;
import io.kagami.protocol.MirrorMessages.MirrorDiff;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.blocking.Wire;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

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

    Map<String, Object> json(List<String> problems) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("dryRun", dryRun);
        json.put("error", error(response.errorCode()));
        json.put("message", response.errorMessage());
        json.put("problems", problems);
        json.put(
                "mirrors",
                response.mirrors().stream().map(ApplyView::mirrorJson).toList());
        json.put("unlisted", response.unlisted());
        return json;
    }

    private static Map<String, Object> mirrorJson(MirrorDiff diff) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("mirror", diff.mirror());
        json.put("action", action(diff).name());
        json.put("error", error(diff.errorCode()));
        json.put("changes", diff.changes().stream().map(ApplyView::changeJson).toList());
        json.put("warnings", diff.warnings());
        return json;
    }

    private static Map<String, Object> changeJson(ConfigDiff change) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("key", change.key());
        json.put("kind", change.kind().name());
        json.put("secret", change.secret());
        json.put("before", change.before());
        json.put("after", change.after());
        return json;
    }

    private static String error(short code) {
        return code == 0 ? null : Wire.errorName(code);
    }
}
