package io.kagami.suites;

import org.junit.jupiter.api.Tag;

@Tag("full")
class ConnectSuiteIT extends KafkaSuite {
    ConnectSuiteIT() {
        super("connect");
    }
}
