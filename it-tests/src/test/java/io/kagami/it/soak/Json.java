package io.kagami.it.soak;

import io.kagami.it.support.Cli;
import io.kagami.protocol.JsonText;
import java.util.List;
import java.util.Map;

/** A value in the CLI's output. */
record Json(Object value) {
    static Json of(Cli.Result result) {
        return new Json(JsonText.read(result.out()));
    }

    Json get(String key) {
        return new Json(((Map<?, ?>) value).get(key));
    }

    boolean has(String key) {
        return get(key).value != null;
    }

    long number(String key) {
        return ((Number) get(key).value).longValue();
    }

    String text(String key) {
        return (String) get(key).value;
    }

    List<Json> items() {
        return ((List<?>) value).stream().map(Json::new).toList();
    }

    List<Json> items(String key) {
        return has(key) ? get(key).items() : List.of();
    }
}
