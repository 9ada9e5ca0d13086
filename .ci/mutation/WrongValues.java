import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.pitest.mutationtest.engine.MutationIdentifier;
import org.pitest.mutationtest.engine.gregor.MethodInfo;
import org.pitest.mutationtest.engine.gregor.MethodMutatorFactory;
import org.pitest.mutationtest.engine.gregor.MutationContext;
import org.pitest.reloc.asm.MethodVisitor;
import org.pitest.reloc.asm.Opcodes;
import org.pitest.reloc.asm.Type;

/**
 * A mutator for PIT, which has none for wrong arguments. In a call to Kagami's own code, it negates a boolean, or passes zero, an empty
 * collection or an empty optional. Anywhere, it replaces an enum constant with the next one.
 */
public final class WrongValues implements MethodMutatorFactory {
    private static final String NAME = "WRONG_VALUES";

    /** Above the local variables of any method. */
    private static final int FIRST_FREE_LOCAL = 500;

    /** The method that returns the empty value of each type. */
    private static final Map<String, String> EMPTY =
            Map.of("java/util/List", "of", "java/util/Set", "of", "java/util/Map", "of", "java/util/Optional", "empty");

    /** PIT tells the mutants of one instruction apart only by their mutator's ID. */
    private final String id;

    public WrongValues() {
        this(NAME);
    }

    private WrongValues(String id) {
        this.id = id;
    }

    @Override
    public String getName() {
        return NAME;
    }

    @Override
    public String getGloballyUniqueId() {
        return id;
    }

    @Override
    public boolean isMutatorFor(MutationIdentifier mutant) {
        return mutant.getMutator().startsWith(NAME);
    }

    @Override
    public MethodVisitor create(MutationContext context, MethodInfo method, MethodVisitor next) {
        return new Visitor(context, next);
    }

    private static final class Visitor extends MethodVisitor {
        private final MutationContext context;

        Visitor(MutationContext context, MethodVisitor next) {
            super(Opcodes.ASM9, next);
            this.context = context;
        }

        private boolean plants(int position, String description) {
            return context.shouldMutate(context.registerMutation(new WrongValues(NAME + position), description));
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            List<String> constants = opcode == Opcodes.GETSTATIC && descriptor.equals("L" + owner + ";") ? constants(owner) : List.of();
            String read = name;
            if (constants.size() > 1 && constants.contains(name)) {
                String other = constants.get((constants.indexOf(name) + 1) % constants.size());
                read = plants(0, "replaced " + name + " with " + other) ? other : name;
            }
            super.visitFieldInsn(opcode, owner, read, descriptor);
        }

        private static List<String> constants(String owner) {
            try {
                Class<?> type = Class.forName(owner.replace('/', '.'), false, WrongValues.class.getClassLoader());
                return Arrays.stream(type.getFields()).filter(Field::isEnumConstant).map(Field::getName).toList();
            } catch (ClassNotFoundException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            Type[] types = owner.startsWith("io/kagami/") ? Type.getArgumentTypes(descriptor) : new Type[0];
            for (int i = 0; i < types.length; i++) {
                String verb = verb(types[i]);
                if (verb != null && plants(i, verb + " argument " + (i + 1) + " of " + owner + "::" + name)) {
                    for (int later = types.length - 1; later > i; later--) {
                        super.visitVarInsn(types[later].getOpcode(Opcodes.ISTORE), FIRST_FREE_LOCAL + 2 * later);
                    }
                    replaceTop(types[i]);
                    for (int later = i + 1; later < types.length; later++) {
                        super.visitVarInsn(types[later].getOpcode(Opcodes.ILOAD), FIRST_FREE_LOCAL + 2 * later);
                    }
                }
            }
            super.visitMethodInsn(opcode, owner, name, descriptor, isInterface);
        }

        /** Null for a type that stays. */
        private static String verb(Type type) {
            return switch (type.getSort()) {
                case Type.BOOLEAN -> "negated";
                case Type.INT, Type.LONG -> "zeroed";
                case Type.OBJECT -> EMPTY.containsKey(type.getInternalName()) ? "emptied" : null;
                default -> null;
            };
        }

        private void replaceTop(Type type) {
            switch (type.getSort()) {
                case Type.BOOLEAN -> emit(Opcodes.ICONST_1, Opcodes.IXOR);
                case Type.INT -> emit(Opcodes.POP, Opcodes.ICONST_0);
                case Type.LONG -> emit(Opcodes.POP2, Opcodes.LCONST_0);
                default -> {
                    String owner = type.getInternalName();
                    emit(Opcodes.POP);
                    super.visitMethodInsn(Opcodes.INVOKESTATIC, owner, EMPTY.get(owner), "()" + type.getDescriptor(), !owner.endsWith("Optional"));
                }
            }
        }

        private void emit(int... opcodes) {
            Arrays.stream(opcodes).forEach(super::visitInsn);
        }
    }
}
