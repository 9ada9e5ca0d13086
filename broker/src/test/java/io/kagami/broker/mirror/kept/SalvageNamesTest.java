package io.kagami.broker.mirror.kept;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.SavedRange;
import io.kagami.log.SavedRange.Reason;
import io.kagami.protocol.records.SalvageName;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The CLI does not depend on the storage module, so it parses the names of salvage files itself. */
class SalvageNamesTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                SalvageName.BACKUP_SUFFIX,
                "-recovery",
                "-handover7",
                "-0123456789abcdef",
                "-recovery-0123456789abcdef"
            })
    void theBrokerAndTheCliReadANameAlike(String suffix) {
        String name = "AAAAAAAAAAEAAAAAAAA-1g-10-16" + suffix + ".batches";

        SavedRange range = SavedRange.parse(Path.of("/data/salvage/t-0", name)).orElseThrow();

        assertThat(SalvageName.parse(name))
                .isEqualTo(new SalvageName(
                        range.from(),
                        range.to(),
                        range.reason() == Reason.DUPLICATE,
                        range.reason() == Reason.RECOVERY));
    }
}
