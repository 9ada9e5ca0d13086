package io.kagami.sim.runtime;

import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Makes {@code MethodType} hash its classes by name. With constant identity hashes, linking a lambda would search all interned types of its arity.
 * Classes of the boot loader keep their identity hash, because their types are already interned.
 */
final class MethodTypeHash extends ClassVisitor {
    MethodTypeHash(ClassVisitor next) {
        super(Opcodes.ASM9, next);
    }

    @Override
    public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] thrown) {
        MethodVisitor next = super.visitMethod(access, name, type, signature, thrown);
        return name.equals("hashCode") ? new ByName(next) : next;
    }

    /** Replaces {@code type.hashCode()} with {@code Objects.hashCode(type.getClassLoader()) * type.getName().hashCode() + type.hashCode()}. */
    private static final class ByName extends MethodVisitor {
        ByName(MethodVisitor next) {
            super(Opcodes.ASM9, next);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String type, boolean isInterface) {
            if (opcode != Opcodes.INVOKEVIRTUAL || !name.equals("hashCode")) {
                super.visitMethodInsn(opcode, owner, name, type, isInterface);
                return;
            }
            super.visitInsn(Opcodes.DUP);
            super.visitInsn(Opcodes.DUP);
            super.visitMethodInsn(opcode, "java/lang/Class", "getClassLoader", "()Ljava/lang/ClassLoader;", false);
            super.visitMethodInsn(
                    Opcodes.INVOKESTATIC, "java/util/Objects", "hashCode", "(Ljava/lang/Object;)I", false);
            super.visitInsn(Opcodes.SWAP);
            super.visitMethodInsn(opcode, "java/lang/Class", "getName", "()Ljava/lang/String;", false);
            super.visitMethodInsn(opcode, "java/lang/String", "hashCode", "()I", false);
            super.visitInsn(Opcodes.IMUL);
            super.visitInsn(Opcodes.SWAP);
            super.visitMethodInsn(opcode, owner, name, type, isInterface);
            super.visitInsn(Opcodes.IADD);
        }
    }
}
