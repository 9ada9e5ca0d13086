package io.kagami.cli.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.ListedEntry;
import io.kagami.protocol.MirrorMessages.LedgerEntryState;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class LedgerViewTest {
    @Test
    void theActionComesBeforeTheKindAndFitsTheTerminal() {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        Map<String, Object> entry = new HashMap<>(Map.of("timeMs", 0L, "mirror", "m", "topic", "t", "partition", 1L));
        entry.putAll(Map.of("kind", "FAILBACK_CUT", "firstOffset", 0L, "lastOffset", 9L));
        entry.put("action", "the destination log was truncated, because an operator requested a recopy");

        ListedEntry listed = new ListedEntry(entry);
        listed.setState(new LedgerEntryState(Uuid.ONE_UUID, 1000));
        new LedgerView(new Screen(out, out, true, 64, false, false)).print(listed);

        assertThat(text.toString().lines())
                .containsExactly(
                        "1970-01-01T00:00:00Z  t-1, offsets 0 to 9",
                        "  the destination log was truncated, because an operator",
                        "  requested a recopy",
                        "  FAILBACK_CUT, mirror m, acknowledged 1970-01-01T00:00:01Z",
                        "");
    }
}
