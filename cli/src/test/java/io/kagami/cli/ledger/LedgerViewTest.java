package io.kagami.cli.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.cli.view.Screen;
import io.kagami.cli.wire.Ledger;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LedgerViewTest {
    @Test
    void theActionComesBeforeTheKindAndFitsTheTerminal() {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        Map<String, Object> entry = new HashMap<>(Map.of("timeMs", 0L, "mirror", "m", "topic", "t", "partition", 1L));
        entry.putAll(Map.of("kind", "FAILBACK_CUT", "firstOffset", 0L, "lastOffset", 9L, Ledger.ACKNOWLEDGED, 1000L));
        entry.put("action", "the destination log was truncated, because an operator requested a recopy");

        new LedgerView(new Screen(out, out, true, 64, false, false)).print(entry);

        assertThat(text.toString().lines())
                .containsExactly(
                        "1970-01-01T00:00:00Z  t-1, offsets 0 to 9",
                        "  the destination log was truncated, because an operator",
                        "  requested a recopy",
                        "  FAILBACK_CUT, mirror m, acknowledged 1970-01-01T00:00:01Z",
                        "");
    }
}
