package io.kagami.sim.runtime;

import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.Handle;
import org.objectweb.asm.Label;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/** Replaces the monitors and blocking calls of a class with calls of {@link Waits}. */
final class WaitRewriter extends ClassVisitor implements Opcodes {
    private static final String WAITS = "io/kagami/sim/runtime/Waits";
    private static final String OBJECT = "Ljava/lang/Object;";

    private String owner;

    WaitRewriter(ClassVisitor next) {
        super(ASM9, next);
    }

    @Override
    public void visit(int version, int access, String name, String signature, String parent, String[] interfaces) {
        owner = name;
        super.visit(version, access, name, signature, parent, interfaces);
    }

    @Override
    public MethodVisitor visitMethod(int access, String name, String type, String signature, String[] thrown) {
        MethodVisitor calls = new Calls(super.visitMethod(access & ~ACC_SYNCHRONIZED, name, type, signature, thrown));
        return (access & ACC_SYNCHRONIZED) == 0 ? calls : new SynchronizedMethod(calls, (access & ACC_STATIC) != 0);
    }

    private static final class Calls extends MethodVisitor {
        Calls(MethodVisitor next) {
            super(ASM9, next);
        }

        @Override
        public void visitInsn(int opcode) {
            if (opcode == MONITORENTER || opcode == MONITOREXIT) {
                redirect(opcode == MONITORENTER ? "monitorEnter" : "monitorExit", OBJECT, "()V");
            } else {
                super.visitInsn(opcode);
            }
        }

        @Override
        public void visitMethodInsn(int opcode, String target, String name, String type, boolean isInterface) {
            if (awaitsFuture(target, name)) {
                redirect(name, "L" + target + ";", type);
            } else if (target.equals("java/util/concurrent/locks/LockSupport")) {
                redirect(name, "", type);
            } else if (name.equals("wait") || name.equals("notifyAll") || name.equals("notify")) {
                redirect(name, OBJECT, type);
            } else if (target.startsWith("io/netty/") && name.equals("awaitUninterruptibly")) {
                boolean returnsFuture = type.startsWith("()");
                redirect(name, "Lio/netty/util/concurrent/Future;", returnsFuture ? "()" + OBJECT : type);
                if (returnsFuture) {
                    super.visitTypeInsn(CHECKCAST, Type.getReturnType(type).getInternalName());
                }
            } else {
                super.visitMethodInsn(opcode, target, name, type, isInterface);
            }
        }

        /** A method reference. */
        @Override
        public void visitInvokeDynamicInsn(String name, String type, Handle bootstrap, Object... arguments) {
            if (arguments.length > 1
                    && arguments[1] instanceof Handle method
                    && awaitsFuture(method.getOwner(), method.getName())) {
                String withReceiver =
                        "(L" + method.getOwner() + ";" + method.getDesc().substring(1);
                arguments[1] = new Handle(H_INVOKESTATIC, WAITS, method.getName(), withReceiver, false);
            }
            super.visitInvokeDynamicInsn(name, type, bootstrap, arguments);
        }

        private static boolean awaitsFuture(String target, String name) {
            return target.equals("java/util/concurrent/CompletableFuture")
                    && (name.equals("join") || name.equals("get"));
        }

        private void redirect(String name, String receiver, String type) {
            super.visitMethodInsn(INVOKESTATIC, WAITS, name, "(" + receiver + type.substring(1), false);
        }
    }

    /** Turns the method's body into a synchronized block. */
    private final class SynchronizedMethod extends MethodVisitor {
        private final Label start = new Label();
        private final boolean isStatic;

        SynchronizedMethod(MethodVisitor next, boolean isStatic) {
            super(ASM9, next);
            this.isStatic = isStatic;
        }

        @Override
        public void visitCode() {
            super.visitCode();
            monitor(MONITORENTER);
            super.visitLabel(start);
        }

        @Override
        public void visitInsn(int opcode) {
            if (opcode >= IRETURN && opcode <= RETURN) {
                monitor(MONITOREXIT);
            }
            super.visitInsn(opcode);
        }

        @Override
        public void visitMaxs(int stack, int locals) {
            Label handler = new Label();
            Object[] self = isStatic ? new Object[0] : new Object[] {owner};
            super.visitTryCatchBlock(start, handler, handler, null);
            super.visitLabel(handler);
            super.visitFrame(F_FULL, self.length, self, 1, new Object[] {"java/lang/Throwable"});
            monitor(MONITOREXIT);
            super.visitInsn(ATHROW);
            super.visitMaxs(stack, locals);
        }

        private void monitor(int opcode) {
            if (isStatic) {
                super.visitLdcInsn(Type.getObjectType(owner));
            } else {
                super.visitVarInsn(ALOAD, 0);
            }
            super.visitInsn(opcode);
        }
    }
}
