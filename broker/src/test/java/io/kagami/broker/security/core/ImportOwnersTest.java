package io.kagami.broker.security.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class ImportOwnersTest {
    private static final String EAST = new Uuid(1, 1).toString();
    private static final String WEST = new Uuid(2, 2).toString();
    private static final String STAGING = new Uuid(3, 3).toString();
    private static final String NAME = "kafka/prod";

    private static Set<String> ofEast(Set<String> owners, String... sources) {
        return new ImportOwners(owners, Set.of(sources), false).ofSource(EAST, Set.of(EAST));
    }

    @Test
    void anImportFromAnotherClusterCountsOnlyIfThatIsUpstream() {
        assertThat(ofEast(Set.of(EAST, STAGING), EAST)).containsExactly(EAST);
        assertThat(ofEast(Set.of(STAGING), EAST)).isEmpty();
        assertThat(new ImportOwners(Set.of(WEST), Set.of(EAST), false).ofSource(EAST, Set.of(WEST, EAST)))
                .containsExactly(WEST);
    }

    @Test
    void aNameCountsForTheOnlySourceThatItCanMean() {
        assertThat(ofEast(Set.of(NAME), EAST)).containsExactly(NAME);
        assertThat(ofEast(Set.of(NAME, WEST), EAST, WEST)).containsExactly(NAME);
        assertThat(ofEast(Set.of(NAME), EAST, WEST)).isEmpty();
        assertThat(ofEast(Set.of(NAME, "kafka/test"), EAST)).isEmpty();
        assertThat(ofEast(Set.of(NAME, EAST), EAST)).containsExactly(EAST);
    }

    @Test
    void onlyTheFirstImportOfAClusterThatNoMirrorCopiesIsAMismatch() {
        ImportOwners owners = new ImportOwners(Set.of(WEST), Set.of(EAST), false);
        assertThat(owners.mismatch(STAGING, false)).isPresent();
        assertThat(owners.mismatch("staging", true)).isPresent();
        assertThat(owners.mismatch(NAME, false)).isEmpty();
        assertThat(owners.mismatch(EAST, true)).isEmpty();
        assertThat(owners.mismatch(WEST, true)).isEmpty();
        assertThat(new ImportOwners(Set.of(), Set.of(), false).mismatch(STAGING, true))
                .isEmpty();
        assertThat(new ImportOwners(Set.of(), Set.of(EAST), true).mismatch(STAGING, true))
                .isEmpty();
    }
}
