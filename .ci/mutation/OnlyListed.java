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

/** A plug-in of PIT that keeps only the mutants in the file that the property {@code mutants} names, so that scenarios run only for the unit tests' survivors. */
public final class OnlyListed implements MutationInterceptorFactory {
    @Override
    public String description() {
        return "Keeps only the listed mutants";
    }

    @Override
    public Feature provides() {
        return Feature.named("LISTED").withOnByDefault(System.getProperty("mutants") != null).withDescription(description());
    }

    @Override
    public MutationInterceptor createInterceptor(InterceptorParameters parameters) {
        try {
            return new Filter(Set.copyOf(Files.readAllLines(Path.of(System.getProperty("mutants")))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private record Filter(Set<String> listed) implements MutationInterceptor {
        @Override
        public InterceptorType type() {
            return InterceptorType.FILTER;
        }

        @Override
        public Collection<MutationDetails> intercept(Collection<MutationDetails> mutants, Mutater mutater) {
            return mutants.stream().filter(mutant -> listed.contains(key(mutant))).toList();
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
