package io.kagami.protocol.status;

import java.util.ArrayList;
import java.util.List;

/**
 * What a sync reports about its last round.
 *
 * @param warnings differences that an operator may have intended
 */
public record SyncNotes(List<Notice> info, List<Notice> differences, List<Notice> warnings) {
    /** The field {@code notes}. Earlier releases of the CLI parse the prefixes. */
    public List<String> texts() {
        return texts(CommandContext.NONE);
    }

    public List<String> texts(CommandContext context) {
        List<String> texts = new ArrayList<>();
        info.forEach(notice -> texts.add(notice.text(context)));
        differences.forEach(notice -> texts.add(differs(notice, context)));
        warnings.forEach(notice -> texts.add("warning: " + notice.text(context)));
        return texts;
    }

    static String differs(Notice difference, CommandContext context) {
        return "differs: " + difference.text(context);
    }
}
