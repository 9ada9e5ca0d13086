package io.kagami.suites;

import org.junit.jupiter.api.Tag;

@Tag("full")
class SecuritySuiteIT extends KafkaSuite {
    SecuritySuiteIT() {
        super("security");
    }
}
