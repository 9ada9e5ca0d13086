package io.kagami.it.diff;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** One of the two brokers as one run of a case sees it: its connections, and what it has answered so far. One thread at a time. */
final class Side implements AutoCloseable {
    private static final String MAIN = "";
    /** After {@link #as}, the steps of this name are sent by that user. */
    static final String USER_STEP = "user";

    /** What names have of the run that made them, see {@link RandomSequences}. */
    private static final Pattern RUN = Pattern.compile("r\\d{9,}r");
    /** Fields with such names. */
    private static final List<String> NAMES = List.of("name", "topic", "groupId", "resourceName");

    /** With the second a coordinator tells a new member its id. */
    private static final Set<Long> HARMLESS =
            Set.of((long) Errors.NONE.code(), (long) Errors.MEMBER_ID_REQUIRED.code());

    private final int port;
    private final Masks masks;
    private final String run;
    private final Map<String, Wire> wires = new HashMap<>();
    private final Map<String, Object> answers = new HashMap<>();
    private int saslPort;
    private String user;
    private Object userResponse;
    private boolean silent;

    /** @param run stands for the percent sign in every text of the case */
    Side(int port, Map<String, String> words, String run) {
        this.port = port;
        this.masks = new Masks(words);
        this.run = run;
    }

    void send(Step step, int number) {
        String connection =
                step.kind() == Step.Kind.BEGIN || step.kind() == Step.Kind.MAY_WAIT ? step.name() : sender(step);
        try {
            Wire wire = wire(connection);
            if (step.kind() == Step.Kind.BYTES) {
                wire.send(
                        java.util.HexFormat.of().parseHex(step.body().toString().replaceAll("\\s", "")));
                return;
            }
            short version = step.version(number);
            wire.send(step.api(), version, RequestMaker.request(step.api(), version, (Map<?, ?>) resolve(step.body())));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The answer with the masks on; the real one is kept for later steps. */
    Object receive(Step step) {
        String connection = switch (step.kind()) {
            case WAIT -> step.body().toString();
            case MAY_WAIT -> step.name();
            default -> sender(step);
        };
        try {
            Object answer = own(wire(connection).receive());
            if (connection.equals(USER_STEP)) {
                userResponse = answer;
            }
            silent |= answer.equals(Wire.NOTHING);
            if (answer.equals(Wire.CLOSED)) {
                wires.remove(connection).close();
            }
            if (step.api() == ApiKeys.CREATE_TOPICS && answer instanceof Map<?, ?> created) {
                for (Object topic : (List<?>) created.get("topics")) {
                    if (((Map<?, ?>) topic).get("topicId") instanceof Uuid id && !id.equals(Uuid.ZERO_UUID)) {
                        masks.topic((String) ((Map<?, ?>) topic).get("name"), id);
                    }
                }
            }
            if (step.kind() == Step.Kind.MAY_WAIT
                    && answer instanceof Map<?, ?> told
                    && told.get("memberId") instanceof String id
                    && !id.isEmpty()) {
                masks.word(id, step.name());
            }
            remember(step.kind() == Step.Kind.WAIT ? connection : step.name(), answer);
            return masks.mask("", answer);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether a request has got no answer. */
    boolean wasSilent() {
        return silent;
    }

    /** Without what other runs have made meanwhile. */
    private Object own(Object value) {
        if (value instanceof Map<?, ?> map) {
            Map<Object, Object> own = new LinkedHashMap<>();
            map.forEach((field, each) -> own.put(field, own(each)));
            return own;
        } else if (value instanceof List<?> list) {
            return list.stream().filter(each -> !ofOthers(each)).map(this::own).toList();
        }
        return value;
    }

    private boolean ofOthers(Object value) {
        return value instanceof Map<?, ?> map
                && NAMES.stream()
                        .filter(field -> map.get(field) instanceof String)
                        .map(field -> RUN.matcher((String) map.get(field)))
                        .anyMatch(name -> name.find() && !name.group().equals(run));
    }

    /** Whether the answer to a request that may wait is there. */
    boolean answered(Step step) {
        try {
            return wire(step.name()).answered();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Closes the connection of a request that is not waited for any longer. */
    void giveUp(Step step) {
        try {
            wires.remove(step.name()).close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Later answers of one name add to the earlier ones. Those that refuse do not: what a member or a producer knows of itself survives them. */
    private void remember(String name, Object answer) {
        if (answers.get(name) instanceof Map<?, ?> known && answer instanceof Map<?, ?> told) {
            if (told.get("errorCode") instanceof Long code && !HARMLESS.contains(code)) {
                return;
            }
            Map<Object, Object> all = new HashMap<>(known);
            told.forEach((field, value) -> {
                if (value != null) {
                    all.put(field, value);
                }
            });
            answers.put(name, all);
        } else {
            answers.put(name, answer);
        }
    }

    private Wire wire(String connection) throws IOException {
        Wire wire = wires.get(connection);
        if (wire == null) {
            boolean asUser = user != null && connection.equals(USER_STEP);
            wire = new Wire(asUser ? saslPort : port);
            if (asUser) {
                wire.logIn(user);
            }
            wires.put(connection, wire);
        }
        return wire;
    }

    private Object resolve(Object value) {
        if (value instanceof Map<?, ?> map) {
            Map<String, Object> resolved = new LinkedHashMap<>();
            map.forEach((key, v) -> resolved.put((String) key, resolve(v)));
            return resolved;
        } else if (value instanceof List<?> list) {
            // null members are values too
            List<Object> resolved = new ArrayList<>();
            list.forEach(v -> resolved.add(resolve(v)));
            return resolved;
        } else if (value instanceof String text) {
            return text.replace("%", run);
        } else if (value instanceof Literal.Reference reference) {
            return earlier(reference);
        }
        return value;
    }

    private Object earlier(Literal.Reference reference) {
        Object value = answers.get(reference.answer());
        for (String name : reference.path()) {
            Object next = null;
            if (value instanceof Map<?, ?> map) {
                next = map.get(name);
            } else if (value instanceof List<?> list && Integer.parseInt(name) < list.size()) {
                next = list.get(Integer.parseInt(name));
            }
            if (next == null && reference.otherwise() != null) {
                return reference.otherwise();
            } else if (next == null) {
                throw new IllegalStateException("port " + port + " did not answer " + reference + " but " + answers);
            }
            value = next;
        }
        return value;
    }

    /** Closes all connections; the next request opens another. */
    @Override
    public void close() {
        try {
            for (Wire wire : wires.values()) {
                wire.close();
            }
            wires.clear();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    Side as(String name, int listenerPort) {
        user = name;
        saslPort = listenerPort;
        return this;
    }

    private String sender(Step step) {
        return user != null && USER_STEP.equals(step.name()) ? USER_STEP : MAIN;
    }

    /** The last response that the user received. */
    Object userResponse() {
        return userResponse;
    }
}
