package io.kagami.suites;

import org.junit.jupiter.api.Tag;

@Tag("full")
class RequestsSuiteIT extends KafkaSuite {
    RequestsSuiteIT() {
        super("requests");
    }
}
