package io.kagami.it.diff;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Type;
import org.junit.jupiter.api.Test;

class CaseTest {
    /** A request leaves out the fields that its version lacks, so it would not show a wrong name. */
    @Test
    void everyFieldOfACaseIsInSomeVersionOfItsRequest() throws Exception {
        try (Stream<Path> files =
                Files.list(Path.of(Case.class.getResource("/diff").toURI()))) {
            List<Case> cases = files.map(file -> file.getFileName().toString())
                    .filter(name -> !name.startsWith("allowed") && !name.startsWith("ends-of"))
                    .flatMap(name -> Case.read(name).stream())
                    .toList();

            assertThat(cases.stream()
                            .flatMap(test -> test.steps().stream()
                                    .filter(step -> step.api() != null)
                                    .flatMap(step -> unknown(
                                            Stream.of(step.api().messageType.requestSchemas())
                                                    .filter(Objects::nonNull)
                                                    .map(Type.class::cast)
                                                    .toList(),
                                            step.body()))
                                    .map(field -> test.place() + " " + field)))
                    .isEmpty();
        }
    }

    private static Stream<String> unknown(List<Type> versions, Object value) {
        if (value instanceof List<?> list) {
            List<Type> elements = versions.stream()
                    .flatMap(type -> type.arrayElementType().stream())
                    .toList();
            return list.stream().flatMap(element -> unknown(elements, element));
        }
        List<Map<String, Type>> schemas = versions.stream()
                .filter(Schema.class::isInstance)
                .map(type -> AnswerTree.fields((Schema) type))
                .toList();
        if (schemas.isEmpty() || !(value instanceof Map<?, ?> fields)) {
            return Stream.empty();
        }
        return fields.entrySet().stream().flatMap(field -> {
            String name = (String) field.getKey();
            List<Type> types = schemas.stream()
                    .map(schema -> schema.get(name))
                    .filter(Objects::nonNull)
                    .toList();
            return types.isEmpty() ? Stream.of(name) : unknown(types, field.getValue());
        });
    }
}
