package io.kagami.sim.runtime;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.instrument.UnmodifiableClassException;
import java.lang.invoke.MethodType;
import java.security.ProtectionDomain;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * The Java agent of the simulation's JVM. It routes the waits of Kagami's classes to the {@link Scheduler}, and fixes the iteration order of
 * {@code Set.of} and {@code Map.of}, which the JDK randomizes in each run. {@code -XX:hashCode=2} does the same for identity hashes.
 */
public final class SimAgent implements ClassFileTransformer {
    private static final String IMMUTABLE = "java/util/ImmutableCollections";

    private static final String METHOD_TYPE = "java/lang/invoke/MethodType";
    private static Instrumentation instrumentation;

    private SimAgent() {}

    public static void premain(String arguments, Instrumentation jvm) throws UnmodifiableClassException {
        instrumentation = jvm;
        jvm.addTransformer(new SimAgent(), true);
        // First, because a lambda would intern method types with the old hash.
        jvm.retransformClasses(MethodType.class);
        jvm.retransformClasses(Arrays.stream(jvm.getAllLoadedClasses())
                .filter(type -> type.getName().startsWith("java.util.ImmutableCollections$"))
                .toArray(Class<?>[]::new));
    }

    public static Instrumentation instrumentation() {
        requireInstalled();
        return instrumentation;
    }

    static void requireInstalled() {
        if (instrumentation == null || System.identityHashCode(new Object()) != 1) {
            throw new IllegalStateException("The simulation needs the JVM options in it-tests/simulation/pom.xml");
        }
    }

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> type, ProtectionDomain domain, byte[] bytes) {
        if (METHOD_TYPE.equals(name)) {
            // Not through rewrite: no lambda may be linked before this class is transformed.
            ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
            new ClassReader(bytes).accept(new MethodTypeHash(writer), 0);
            return writer.toByteArray();
        }
        if (name != null && name.startsWith(IMMUTABLE)) {
            return rewrite(bytes, FixedSalt::new);
        }
        boolean kagami = name != null && name.startsWith("io/kagami/") && !name.startsWith("io/kagami/sim/runtime/");
        return kagami ? rewrite(bytes, next -> new HookRewriter(name, new WaitRewriter(next))) : null;
    }

    private static byte[] rewrite(byte[] bytes, UnaryOperator<ClassVisitor> rewriter) {
        ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        new ClassReader(bytes).accept(rewriter.apply(writer), 0);
        return writer.toByteArray();
    }

    private static final class FixedSalt extends ClassVisitor {
        FixedSalt(ClassVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] thrown) {
            return new MethodVisitor(api, super.visitMethod(access, name, type, signature, thrown)) {
                @Override
                public void visitFieldInsn(int opcode, String owner, String field, String fieldType) {
                    boolean reads = opcode == Opcodes.GETSTATIC && owner.equals(IMMUTABLE);
                    if (reads && field.equals("SALT32L")) {
                        super.visitInsn(Opcodes.LCONST_1);
                    } else if (reads && field.equals("REVERSE")) {
                        super.visitInsn(Opcodes.ICONST_0);
                    } else {
                        super.visitFieldInsn(opcode, owner, field, fieldType);
                    }
                }
            };
        }
    }
}
