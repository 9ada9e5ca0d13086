package io.kagami.suites;

import org.junit.jupiter.api.Tag;

@Tag("full")
class ToolsSuiteIT extends KafkaSuite {
    ToolsSuiteIT() {
        super("tools");
    }
}
