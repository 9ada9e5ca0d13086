package io.kagami.cli.file;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.config.ConfigText;
import io.kagami.protocol.config.PropertiesSyntax;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/** Reads a connector's configuration as Kafka Connect's REST API takes it: one object, or an object under {@code config}. */
final class ConnectorJson {
    private ConnectorJson() {}

    static Map<String, PropertiesSyntax.Entry> settings(String text, Path file) {
        String name = ConfigText.escape(file.toString());
        Map<String, PropertiesSyntax.Entry> settings = new LinkedHashMap<>();
        try (JsonParser parser = new JsonFactory().createParser(text)) {
            for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
                String key = parser.currentName();
                if (token.isStructStart() && key != null && !key.equals("config")) {
                    parser.skipChildren();
                } else if (token.isScalarValue() && token != JsonToken.VALUE_NULL && key != null) {
                    String where = name + ":" + parser.currentTokenLocation().getLineNr();
                    settings.put(
                            key, new PropertiesSyntax.Entry(parser.getText().strip(), where));
                }
            }
        } catch (JsonProcessingException e) {
            // The parser's message quotes the text, which may be a secret.
            String line = e.getLocation() == null ? "" : ":" + e.getLocation().getLineNr();
            throw new Refused(name + line + ": the JSON is malformed; correct it, or write a properties file");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return settings;
    }
}
