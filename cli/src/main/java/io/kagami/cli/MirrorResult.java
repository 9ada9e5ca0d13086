package io.kagami.cli;

import io.kagami.cli.view.Json;
import io.kagami.cli.view.NoticeJson;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Refused;
import io.kagami.cli.wire.Wire;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Prints the response to a command that changes a mirror.
 *
 * @param wholeMirror the command is about the mirror itself, not about topics
 */
record MirrorResult(Screen screen, String mirror, boolean json, boolean wholeMirror, boolean dryRun) {
    /** Returns the exit code. */
    int print(MirrorResponse answer, String did) {
        answer.warnings().forEach(warning -> screen.err().println("Warning: " + Printable.text(warning)));
        List<String> done = new ArrayList<>();
        List<TopicResult> refused = new ArrayList<>();
        for (TopicResult topic : answer.topics()) {
            if (topic.errorCode() == 0) {
                done.add(topic.topic());
            } else {
                refused.add(topic);
            }
        }
        boolean ok = answer.errorCode() == 0 && refused.isEmpty();
        if (json) {
            screen.out().println(Json.write(resultJson(answer, ok)));
        }
        if (answer.errorCode() != 0) {
            throw new Refused("Mirror " + mirror + ": " + Wire.sentence(answer.errorCode(), answer.errorMessage()));
        }
        for (TopicResult topic : refused) {
            screen.err()
                    .println("kagami: topic " + topic.topic() + ": "
                            + Printable.text(Wire.sentence(topic.errorCode(), topic.errorMessage())));
        }
        if (!json && (!done.isEmpty() || wholeMirror)) {
            screen.out()
                    .println(
                            dryRun
                                    ? "Dry run, nothing was changed. The command would have "
                                            + sentence(did.toLowerCase(Locale.ROOT), done)
                                    : sentence(did, done));
            answer.topics().stream()
                    .filter(topic -> topic.errorCode() == 0 && topic.errorMessage() != null)
                    .forEach(topic ->
                            screen.out().println("  " + topic.topic() + ": " + Printable.text(topic.errorMessage())));
        } else if (!json && refused.isEmpty()) {
            screen.err()
                    .println("No topic matches; none was " + did.toLowerCase(Locale.ROOT) + " in mirror " + mirror
                            + ".");
        }
        return ok ? Shell.DONE : Shell.FAILED;
    }

    private String sentence(String did, List<String> done) {
        if (wholeMirror) {
            return did + " mirror " + mirror + ".";
        }
        return did + " " + Numbers.of(done.size(), "topic") + " in mirror " + mirror + ": " + String.join(", ", done);
    }

    Map<String, Object> resultJson(MirrorResponse answer, boolean ok) {
        List<Map<String, Object>> results = new ArrayList<>();
        for (TopicResult topic : answer.topics()) {
            Map<String, Object> map = new LinkedHashMap<>();
            map.put("topic", topic.topic());
            map.put("error", topic.errorCode() == 0 ? null : Wire.errorName(topic.errorCode()));
            map.put("errorMessage", topic.errorCode() == 0 ? null : topic.errorMessage());
            if (topic.errorCode() == 0 && topic.errorMessage() != null) {
                map.put("note", topic.errorMessage());
            }
            if (!topic.causes().isEmpty()) {
                map.put("causes", NoticeJson.of(topic.causes()));
            }
            results.add(map);
        }
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("mirror", mirror);
        map.put("ok", ok);
        if (dryRun) {
            map.put("dryRun", true);
        } else if (answer.operationId() != null) {
            map.put("operationId", answer.operationId());
        }
        map.put("error", answer.errorCode() == 0 ? null : Wire.errorName(answer.errorCode()));
        map.put("errorMessage", answer.errorMessage());
        map.put("topics", results);
        map.put("warnings", answer.warnings());
        return map;
    }
}
