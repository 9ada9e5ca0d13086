import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.mutationtest.DetectionStatus;
import org.pitest.mutationtest.build.InterceptorParameters;
import org.pitest.mutationtest.build.InterceptorType;
import org.pitest.mutationtest.build.MutationInterceptor;
import org.pitest.mutationtest.build.MutationInterceptorFactory;
import org.pitest.mutationtest.engine.Mutater;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.plugin.Feature;

/** A plug-in of PIT that keeps the mutants of the changed lines, unless an earlier run has settled them. */
public final class Selection implements MutationInterceptorFactory {
    @Override
    public String description() {
        return "Keeps the open mutants of the changed lines";
    }

    @Override
    public Feature provides() {
        return Feature.named("SELECTION").withOnByDefault(true).withDescription(description());
    }

    @Override
    public MutationInterceptor createInterceptor(InterceptorParameters parameters) {
        return new Filter(read("lines"), read("settled"));
    }

    private static Set<String> read(String file) {
        try {
            return Set.copyOf(Files.readAllLines(Path.of(System.getProperty("work"), file)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private record Filter(Set<String> lines, Set<String> settled) implements MutationInterceptor {
        /** PIT calls this type after its own filters, so the mutants that remain here will run. */
        @Override
        public InterceptorType type() {
            return InterceptorType.REPORT;
        }

        @Override
        public Collection<MutationDetails> intercept(Collection<MutationDetails> mutants, Mutater mutater) {
            List<MutationDetails> open = mutants.stream()
                    .filter(mutant -> lines.contains(ResultLines.outerClass(mutant) + " " + mutant.getLineNumber()))
                    // Each + between strings is such a call, and no test should assert the words of a message.
                    .filter(mutant -> !mutant.getDescription().contains("StringBuilder::append"))
                    .filter(mutant -> !settled.contains(ResultLines.key(mutant)))
                    .toList();
            open.forEach(mutant -> ResultLines.append(mutant, DetectionStatus.NOT_STARTED));
            return open;
        }

        @Override
        public void begin(ClassTree type) {}

        @Override
        public void end() {}
    }
}
