package io.kagami.suites;

import java.util.Locale;

/**
 * How one of Kafka's tests has ended.
 *
 * @param method empty if the whole class has failed
 * @param id JUnit's, which selects this case of the method
 */
record Result(Verdict verdict, String className, String method, String id, long millis, String reason) {
    enum Verdict {
        PASSED,
        FAILED,
        /** It needs a part of Kafka's own broker, so it can judge no other. */
        INSIDE,
        /** An assumption of the test does not hold, or it passes without a node. */
        SKIPPED
    }

    static Result parse(String line) {
        String[] cells = line.split("\t", -1);
        return new Result(Verdict.valueOf(cells[0]), cells[1], cells[2], cells[3], Long.parseLong(cells[4]), cells[5]);
    }

    String line() {
        return String.format(
                Locale.ROOT,
                "%s\t%s\t%s\t%s\t%d\t%s",
                verdict,
                className,
                method,
                id,
                millis,
                reason.replaceAll("\\s+", " "));
    }

    boolean is(Verdict wanted) {
        return verdict == wanted;
    }
}
