package io.kagami.suites;

import org.junit.jupiter.api.Tag;

@Tag("full")
class StreamsSuiteIT extends KafkaSuite {
    StreamsSuiteIT() {
        super("streams");
    }
}
