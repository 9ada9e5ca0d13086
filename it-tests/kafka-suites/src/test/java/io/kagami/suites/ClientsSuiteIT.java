package io.kagami.suites;

import org.junit.jupiter.api.Tag;

@Tag("full")
class ClientsSuiteIT extends KafkaSuite {
    ClientsSuiteIT() {
        super("clients");
    }
}
