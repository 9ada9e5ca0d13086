import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Properties;
import org.pitest.mutationtest.ClassMutationResults;
import org.pitest.mutationtest.DetectionStatus;
import org.pitest.mutationtest.ListenerArguments;
import org.pitest.mutationtest.MutationResultListener;
import org.pitest.mutationtest.MutationResultListenerFactory;
import org.pitest.mutationtest.engine.MutationDetails;

/** PIT's own reports are complete only after the whole run. This plug-in writes each result at once, so that a time limit can end the run. */
public final class ResultLines implements MutationResultListenerFactory, MutationResultListener {
    static String outerClass(MutationDetails mutant) {
        return mutant.getClassName().asJavaName().split("\\$")[0];
    }

    static String key(MutationDetails mutant) {
        String method = mutant.getMethod() + mutant.getId().getLocation().getMethodDesc();
        return String.join(" ", mutant.getClassName().asJavaName(), method, mutant.getMutator(), "" + mutant.getFirstIndex());
    }

    static void append(MutationDetails mutant, DetectionStatus status) {
        String change = mutant.getDescription().replaceAll("\\w+/", "");
        String row = String.join("\t", outerClass(mutant), key(mutant), "" + mutant.getLineNumber(), status.name(), change);
        try {
            Files.writeString(Path.of(System.getProperty("work"), "results"), row + "\n", StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public String name() {
        return "LINES";
    }

    @Override
    public String description() {
        return "Writes a line for each mutant";
    }

    @Override
    public MutationResultListener getListener(Properties properties, ListenerArguments arguments) {
        return this;
    }

    @Override
    public void handleMutationResult(ClassMutationResults results) {
        results.getMutations().forEach(result -> append(result.getDetails(), result.getStatus()));
    }

    @Override
    public void runStart() {}

    @Override
    public void runEnd() {}
}
