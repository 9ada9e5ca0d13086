import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Set;
import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.mutationtest.build.InterceptorParameters;
import org.pitest.mutationtest.build.InterceptorType;
import org.pitest.mutationtest.build.MutationInterceptor;
import org.pitest.mutationtest.build.MutationInterceptorFactory;
import org.pitest.mutationtest.engine.Mutater;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.plugin.Feature;

/** A plug-in of PIT that skips the mutants in the file that the property {@code killed} names, so that a later run tests only the survivors. */
public final class SkipKilled implements MutationInterceptorFactory {
    @Override
    public String description() {
        return "Skips the killed mutants";
    }

    @Override
    public Feature provides() {
        return Feature.named("KILLED").withOnByDefault(true).withDescription(description());
    }

    @Override
    public MutationInterceptor createInterceptor(InterceptorParameters parameters) {
        try {
            return new Filter(Set.copyOf(Files.readAllLines(Path.of(System.getProperty("killed")))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private record Filter(Set<String> killed) implements MutationInterceptor {
        @Override
        public InterceptorType type() {
            return InterceptorType.FILTER;
        }

        @Override
        public Collection<MutationDetails> intercept(Collection<MutationDetails> mutants, Mutater mutater) {
            return mutants.stream().filter(mutant -> !killed.contains(key(mutant))).toList();
        }

        private static String key(MutationDetails mutant) {
            String method = mutant.getId().getLocation().getMethodDesc();
            return String.join(" ", mutant.getClassName().asJavaName(), mutant.getMethod(), method, mutant.getMutator(), "" + mutant.getFirstIndex());
        }

        @Override
        public void begin(ClassTree type) {}

        @Override
        public void end() {}
    }
}
