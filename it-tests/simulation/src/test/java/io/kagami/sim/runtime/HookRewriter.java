package io.kagami.sim.runtime;

import java.util.HashMap;
import java.util.Map;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/** Inserts the calls of {@link Hooks} for each {@link Probe} and {@link Threshold}. */
final class HookRewriter extends ClassVisitor {
    private static final String HOOKS = "io/kagami/sim/runtime/Hooks";

    private static final String STORE = "io/kagami/broker/bucket/store/ObjectStore";

    private final String type;
    private final Map<String, Object> constants = new HashMap<>();

    HookRewriter(String type, ClassVisitor next) {
        super(Opcodes.ASM9, next);
        this.type = type;
    }

    @Override
    public FieldVisitor visitField(int access, String name, String descriptor, String signature, Object value) {
        constants.put(name, value);
        return super.visitField(access, name, descriptor, signature, value);
    }

    @Override
    public MethodVisitor visitMethod(int access, String name, String descriptor, String signature, String[] thrown) {
        MethodVisitor method = super.visitMethod(access, name, descriptor, signature, thrown);
        for (Probe probe : Probe.values()) {
            if (probe.type.equals(type) && probe.method.equals(name)) {
                method = new Returns(probe, probe == Probe.REGISTRATION ? new Version(method) : method);
            }
        }
        for (Threshold threshold : Threshold.values()) {
            if (threshold.type.equals(type) && name.matches(threshold.method)) {
                method = new Constant(threshold, constants.get(threshold.name()), method);
            }
        }
        return type.equals(STORE + "s") && name.equals("open") ? new Store(method) : method;
    }

    private static void load(MethodVisitor method, Enum<?> constant) {
        Type type = Type.getType(constant.getDeclaringClass());
        method.visitFieldInsn(Opcodes.GETSTATIC, type.getInternalName(), constant.name(), type.getDescriptor());
    }

    private static final class Returns extends MethodVisitor {
        private final Probe probe;

        Returns(Probe probe, MethodVisitor next) {
            super(Opcodes.ASM9, next);
            this.probe = probe;
        }

        @Override
        public void visitInsn(int opcode) {
            if (opcode == Opcodes.RETURN || opcode == Opcodes.ARETURN) {
                super.visitInsn(opcode == Opcodes.RETURN ? Opcodes.ACONST_NULL : Opcodes.DUP);
                super.visitVarInsn(Opcodes.ALOAD, 0);
                load(mv, probe);
                super.visitMethodInsn(
                        Opcodes.INVOKESTATIC,
                        HOOKS,
                        "onReturn",
                        "(Ljava/lang/Object;Ljava/lang/Object;Lio/kagami/sim/runtime/Probe;)V",
                        false);
            }
            super.visitInsn(opcode);
        }
    }

    /** The metadata version is the last argument of a registration's constructor. */
    private static final class Version extends MethodVisitor {
        Version(MethodVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            if (owner.endsWith("/Registration") && name.equals("<init>")) {
                super.visitMethodInsn(Opcodes.INVOKESTATIC, HOOKS, "metadataVersion", "(I)I", false);
            }
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
        }
    }

    /** Returns the simulation's object store at once, if it has one. */
    private static final class Store extends MethodVisitor {
        Store(MethodVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public void visitCode() {
            Label original = new Label();
            super.visitCode();
            super.visitMethodInsn(Opcodes.INVOKESTATIC, HOOKS, "store", "()Ljava/lang/Object;", false);
            super.visitInsn(Opcodes.DUP);
            super.visitJumpInsn(Opcodes.IFNULL, original);
            super.visitTypeInsn(Opcodes.CHECKCAST, STORE);
            super.visitInsn(Opcodes.ARETURN);
            super.visitLabel(original);
            super.visitFrame(Opcodes.F_SAME1, 0, null, 1, new Object[] {"java/lang/Object"});
            super.visitInsn(Opcodes.POP);
        }
    }

    private static final class Constant extends MethodVisitor {
        private final Threshold threshold;
        private final Object original;

        Constant(Threshold threshold, Object original, MethodVisitor next) {
            super(Opcodes.ASM9, next);
            this.threshold = threshold;
            this.original = original;
        }

        @Override
        public void visitIntInsn(int opcode, int operand) {
            super.visitIntInsn(opcode, operand);
            if (opcode != Opcodes.NEWARRAY) {
                replace(operand);
            }
        }

        @Override
        public void visitLdcInsn(Object value) {
            super.visitLdcInsn(value);
            replace(value);
        }

        private void replace(Object loaded) {
            if (loaded instanceof Long widened && original instanceof Integer value && widened == value.longValue()) {
                super.visitInsn(Opcodes.L2I);
                replace(value);
                super.visitInsn(Opcodes.I2L);
            } else if (loaded.equals(original)) {
                load(mv, threshold);
                super.visitMethodInsn(
                        Opcodes.INVOKESTATIC, HOOKS, "threshold", "(ILio/kagami/sim/runtime/Threshold;)I", false);
            }
        }
    }
}
