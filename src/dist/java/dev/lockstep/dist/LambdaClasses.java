package dev.lockstep.dist;

import static java.lang.classfile.ClassFile.ACC_FINAL;
import static java.lang.classfile.ClassFile.ACC_PRIVATE;
import static java.lang.classfile.ClassFile.ACC_PUBLIC;
import static java.lang.classfile.ClassFile.ACC_STATIC;
import static java.lang.classfile.ClassFile.ACC_SUPER;
import static java.lang.classfile.ClassFile.ACC_SYNTHETIC;
import static java.lang.constant.ConstantDescs.CD_Object;
import static java.lang.constant.ConstantDescs.CD_void;
import static java.lang.constant.ConstantDescs.CLASS_INIT_NAME;
import static java.lang.constant.ConstantDescs.INIT_NAME;
import static java.lang.constant.ConstantDescs.MTD_void;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassBuilder;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeModel;
import java.lang.classfile.CodeTransform;
import java.lang.classfile.Opcode;
import java.lang.classfile.TypeKind;
import java.lang.classfile.attribute.NestHostAttribute;
import java.lang.classfile.attribute.NestMembersAttribute;
import java.lang.classfile.attribute.RuntimeVisibleTypeAnnotationsAttribute;
import java.lang.classfile.attribute.StackMapTableAttribute;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.DirectMethodHandleDesc;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.LocalDateTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;

/// Turns the lambda expressions of the compiled program into ordinary classes, as `LambdaMetafactory` would at run
/// time. ADR 0020 gives the reasons. A jar that is converted already is left untouched.
///
/// Usage: `java LambdaClasses.java JAR`
public final class LambdaClasses {
    /// Computing stack maps would need all libraries on the class path. The existing maps are copied instead.
    private static final ClassFile FORMAT = ClassFile.of(ClassFile.StackMapsOption.DROP_STACK_MAPS);
    private static final String FACTORY = "of";
    private static final String INSTANCE = "INSTANCE";

    /// The entries of the jar, in their order.
    private final Map<String, byte[]> entries = new LinkedHashMap<>();

    private LambdaClasses() {}

    public static void main(String[] arguments) throws IOException {
        Path jar = Path.of(arguments[0]);
        LambdaClasses program = new LambdaClasses();
        LocalDateTime time = program.read(jar);
        int before = program.entries.size();
        program.nests().forEach(program::convert);
        if (program.entries.size() > before) {
            program.write(jar, time);
        }
    }

    /// Returns the time that Maven gives to all entries, which makes the build reproducible.
    private LocalDateTime read(Path jar) throws IOException {
        try (ZipFile in = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : in.stream().toList()) {
                entries.put(entry.getName(), in.getInputStream(entry).readAllBytes());
            }
            return in.getEntry(JarFile.MANIFEST_NAME).getTimeLocal();
        }
    }

    private void write(Path jar, LocalDateTime time) throws IOException {
        Path part = jar.resolveSibling(jar.getFileName() + ".part");
        try (ZipOutputStream out = new ZipOutputStream(new BufferedOutputStream(Files.newOutputStream(part)))) {
            for (Map.Entry<String, byte[]> one : entries.entrySet()) {
                ZipEntry entry = new ZipEntry(one.getKey());
                entry.setTimeLocal(time);
                out.putNextEntry(entry);
                out.write(one.getValue());
            }
        }
        Files.move(part, jar, StandardCopyOption.ATOMIC_MOVE);
    }

    /// Groups each top-level class with its nested classes.
    private Map<ClassDesc, List<ClassModel>> nests() {
        return entries.entrySet().stream()
                .filter(entry -> entry.getKey().endsWith(".class"))
                .map(entry -> FORMAT.parse(entry.getValue()))
                .collect(Collectors.groupingBy(
                        model -> hostOf(model).asSymbol(), LinkedHashMap::new, Collectors.toList()));
    }

    private static ClassEntry hostOf(ClassModel model) {
        return model.findAttribute(Attributes.nestHost())
                .map(NestHostAttribute::nestHost)
                .orElse(model.thisClass());
    }

    /// The new classes join the nest, because the body of a lambda expression is a private method.
    private void convert(ClassDesc host, List<ClassModel> nest) {
        List<Lambda> lambdas = new ArrayList<>();
        for (ClassModel model : nest) {
            entries.put(
                    nameOf(model.thisClass().asSymbol()),
                    FORMAT.transformClass(model, callingFactories(host, lambdas)));
        }
        for (Lambda lambda : lambdas) {
            entries.put(nameOf(lambda.type()), FORMAT.build(lambda.type(), out -> lambda.write(out, host)));
        }
        if (!lambdas.isEmpty()) {
            addMembers(host, lambdas.stream().map(Lambda::type).toList());
        }
    }

    /// Replaces each instruction that creates a lambda with a static call of the same type, and adds it to `lambdas`.
    /// Drops the annotations within code, because they would keep their old offsets. Reflection never shows them.
    private static ClassTransform callingFactories(ClassDesc host, List<Lambda> lambdas) {
        CodeTransform replacing = (code, element) -> {
            ClassDesc type = host.nested("$Lambda$" + lambdas.size());
            Lambda lambda = element instanceof InvokeDynamicInstruction call
                    ? Lambda.of(call, type).orElse(null)
                    : null;
            if (lambda != null) {
                lambdas.add(lambda);
                code.invokestatic(type, FACTORY, lambda.factory());
            } else if (!(element instanceof RuntimeVisibleTypeAnnotationsAttribute)) {
                code.with(element);
            }
        };
        return ClassTransform.transformingMethods((method, element) -> {
            if (element instanceof CodeModel old) {
                method.withCode(code -> {
                    code.transform(old, replacing);
                    old.findAttribute(Attributes.stackMapTable())
                            .ifPresent(maps -> code.with(StackMapTableAttribute.of(maps.entries())));
                });
            } else {
                method.with(element);
            }
        });
    }

    private void addMembers(ClassDesc host, List<ClassDesc> added) {
        ClassModel model = FORMAT.parse(Objects.requireNonNull(entries.get(nameOf(host))));
        List<ClassDesc> members = new ArrayList<>();
        model.findAttribute(Attributes.nestMembers())
                .ifPresent(known -> known.nestMembers().forEach(member -> members.add(member.asSymbol())));
        members.addAll(added);
        ClassTransform replacing = ClassTransform.dropping(NestMembersAttribute.class::isInstance)
                .andThen(ClassTransform.endHandler(out -> out.with(NestMembersAttribute.ofSymbols(members))));
        entries.put(nameOf(host), FORMAT.transformClass(model, replacing));
    }

    /// Returns the name of the class's entry in the jar.
    private static String nameOf(ClassDesc type) {
        String descriptor = type.descriptorString();
        return descriptor.substring(1, descriptor.length() - 1) + ".class";
    }

    /// One lambda expression or method reference, with the arguments of `LambdaMetafactory.metafactory`.
    ///
    /// @param type the class to generate
    /// @param factory takes the captured values, and returns the functional interface
    /// @param method the name of the interface's method
    /// @param erased the type of that method
    /// @param body the method to call, with the captured values before the other arguments
    private record Lambda(
            ClassDesc type, MethodTypeDesc factory, String method, MethodTypeDesc erased, DirectMethodHandleDesc body) {

        /// Returns empty for another dynamic call, and for a method reference that has to box or widen a value.
        static Optional<Lambda> of(InvokeDynamicInstruction call, ClassDesc type) {
            return call.bootstrapMethod().methodName().equals("metafactory")
                            && call.bootstrapArgs().get(0) instanceof MethodTypeDesc erased
                            && call.bootstrapArgs().get(1) instanceof DirectMethodHandleDesc body
                    ? Optional.of(new Lambda(
                                    type, call.typeSymbol(), call.name().stringValue(), erased, body))
                            .filter(Lambda::needsOnlyCasts)
                    : Optional.empty();
        }

        private boolean needsOnlyCasts() {
            MethodTypeDesc called = body.invocationType();
            return (erased.returnType().equals(CD_void) || isCastable(called.returnType(), erased.returnType()))
                    && IntStream.range(0, erased.parameterCount())
                            .allMatch(i -> isCastable(erased.parameterType(i), wanted(i)));
        }

        private static boolean isCastable(ClassDesc from, ClassDesc to) {
            return TypeKind.from(from) == TypeKind.from(to);
        }

        /// Returns the type in which the body takes an argument of the interface's method.
        private ClassDesc wanted(int argument) {
            return body.invocationType().parameterType(factory.parameterCount() + argument);
        }

        void write(ClassBuilder out, ClassDesc host) {
            out.withFlags(ACC_FINAL | ACC_SUPER | ACC_SYNTHETIC)
                    .withInterfaceSymbols(factory.returnType())
                    .with(NestHostAttribute.of(host))
                    .withMethodBody(INIT_NAME, factory.changeReturnType(CD_void), ACC_PRIVATE, this::initialize)
                    .withMethodBody(method, erased, ACC_PUBLIC, this::callBody);
            for (int i = 0; i < factory.parameterCount(); i++) {
                out.withField(field(i), factory.parameterType(i), ACC_PRIVATE | ACC_FINAL);
            }
            if (factory.parameterCount() > 0) {
                out.withMethodBody(
                        FACTORY, factory, ACC_STATIC, code -> create(code).areturn());
            } else {
                out.withField(INSTANCE, type, ACC_PRIVATE | ACC_STATIC | ACC_FINAL)
                        .withMethodBody(
                                CLASS_INIT_NAME,
                                MTD_void,
                                ACC_STATIC,
                                code -> create(code)
                                        .putstatic(type, INSTANCE, type)
                                        .return_())
                        .withMethodBody(
                                FACTORY,
                                factory,
                                ACC_STATIC,
                                code -> code.getstatic(type, INSTANCE, type).areturn());
            }
        }

        private CodeBuilder create(CodeBuilder code) {
            code.new_(type).dup();
            for (int i = 0; i < factory.parameterCount(); i++) {
                load(code, factory, i);
            }
            return code.invokespecial(type, INIT_NAME, factory.changeReturnType(CD_void));
        }

        private void initialize(CodeBuilder code) {
            code.aload(0).invokespecial(CD_Object, INIT_NAME, MTD_void);
            for (int i = 0; i < factory.parameterCount(); i++) {
                load(code.aload(0), factory, i).putfield(type, field(i), factory.parameterType(i));
            }
            code.return_();
        }

        private void callBody(CodeBuilder code) {
            if (body.kind() == DirectMethodHandleDesc.Kind.CONSTRUCTOR) {
                code.new_(body.owner()).dup();
            }
            for (int i = 0; i < factory.parameterCount(); i++) {
                code.aload(0).getfield(type, field(i), factory.parameterType(i));
            }
            for (int i = 0; i < erased.parameterCount(); i++) {
                cast(load(code, erased, i), erased.parameterType(i), wanted(i));
            }
            MethodTypeDesc called = MethodTypeDesc.ofDescriptor(body.lookupDescriptor());
            code.invoke(invocation(), body.owner(), body.methodName(), called, body.isOwnerInterface());
            cast(code, body.invocationType().returnType(), erased.returnType());
            code.return_(TypeKind.from(erased.returnType()));
        }

        private Opcode invocation() {
            return switch (body.kind()) {
                case STATIC, INTERFACE_STATIC -> Opcode.INVOKESTATIC;
                case VIRTUAL -> Opcode.INVOKEVIRTUAL;
                case INTERFACE_VIRTUAL -> Opcode.INVOKEINTERFACE;
                case CONSTRUCTOR -> Opcode.INVOKESPECIAL;
                default -> throw new IllegalArgumentException("javac creates no lambda that calls " + body);
            };
        }

        private static CodeBuilder load(CodeBuilder code, MethodTypeDesc of, int parameter) {
            return code.loadLocal(TypeKind.from(of.parameterType(parameter)), code.parameterSlot(parameter));
        }

        private static void cast(CodeBuilder code, ClassDesc from, ClassDesc to) {
            if (!to.isPrimitive() && !to.equals(CD_Object) && !to.equals(from)) {
                code.checkcast(to);
            }
        }

        private static String field(int captured) {
            return "captured" + captured;
        }
    }
}
