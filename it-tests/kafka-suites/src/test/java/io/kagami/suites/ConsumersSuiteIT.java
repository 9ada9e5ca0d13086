package io.kagami.suites;

import org.junit.jupiter.api.Tag;

@Tag("full")
class ConsumersSuiteIT extends KafkaSuite {
    ConsumersSuiteIT() {
        super("consumers");
    }
}
