package io.kagami.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.kagami.it.support.Checkout;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Who may read batches from a view. A class that does so must itself tell deleted records from evicted ones. */
class LogReadersTest {
    /** Client requests send slices without a copy, or read single batches. A repair reads the epoch of one local batch. */
    @Test
    void noBulkReaderOpensAViewItself() {
        Stream<String> readers = new ClassFileImporter()
                .importPaths(Checkout.MODULES.stream().map(Checkout::classes).toList()).stream()
                        .filter(c -> !isView(c))
                        .flatMap(c -> c.getCodeUnitAccessesFromSelf().stream())
                        .filter(access -> isView(access.getTargetOwner())
                                && access.getName().matches("read([A-Z].*)?|batchAtOrAfter"))
                        .map(access -> access.getOriginOwner().getName().replaceAll(".*[.]|[$].*", ""));

        assertThat(readers)
                .containsOnly("LogReader", "FetchReader", "FollowerReader", "ShareReader", "TimeLookup", "LogRepair");
    }

    private static boolean isView(JavaClass c) {
        return c.isAssignableTo("io.kagami.log.LogView");
    }
}
