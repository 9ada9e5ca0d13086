package io.kagami.suites;

import org.junit.jupiter.api.Tag;

@Tag("full")
class MirrorMakerSuiteIT extends KafkaSuite {
    MirrorMakerSuiteIT() {
        super("mirror-maker");
    }
}
