package dev.lockstep.architecture;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaField;
import com.tngtech.archunit.core.domain.JavaMethod;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.lang.foreign.Linker;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ArchitectureTest {
    private static final String ROOT = "dev.lockstep.";
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("dev.lockstep");
    private static final Pattern TYPE_NAME = Pattern.compile("`([A-Z][A-Za-z]+)(?:\\.\\w+)?`");

    private static final Pattern PACKAGE_NAME = Pattern.compile("`([a-z.]+)`");
    private static final Set<String> OPEN_TO_ALL =
            Set.of("model", "model.naming", "text", "failpoint", "failure", "periodic");

    @Test
    void packagesUseOnlyThePackagesListedInTheirPackageInfo() throws IOException {
        Map<String, Set<String>> forbidden = arrows();
        for (Map.Entry<String, Set<String>> uses : forbidden.entrySet()) {
            String name = uses.getKey();
            String text = Files.readString(Path.of("src/main/java", name.replace('.', '/'), "package-info.java"));
            PACKAGE_NAME
                    .matcher(text.contains("May use") ? text.substring(text.indexOf("May use")) : "")
                    .results()
                    .forEach(allowed -> uses.getValue().remove(allowed.group(1)));
        }
        forbidden.values().removeIf(Set::isEmpty);
        assertThat(forbidden).isEmpty();
    }

    private static Map<String, Set<String>> arrows() {
        Map<String, Set<String>> arrows = new TreeMap<>();
        for (JavaClass type : inLayers().toList()) {
            Set<String> used = arrows.computeIfAbsent(type.getPackageName(), _ -> new TreeSet<>());
            type.getDirectDependenciesFromSelf().stream()
                    .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                    .filter(target -> target.getPackageName().startsWith(ROOT))
                    .map(ArchitectureTest::packageOf)
                    .filter(target -> !OPEN_TO_ALL.contains(target) && !target.equals(packageOf(type)))
                    .forEach(used::add);
        }
        return arrows;
    }

    @Test
    void cliDoesNotDependOnServerLogic() {
        assertThat(written()
                        .filter(type -> topPackageOf(type).equals("cli"))
                        .flatMap(type ->
                                type.getDirectDependenciesFromSelf().stream().map(Dependency::getTargetClass))
                        .filter(target -> isWritten(target)
                                && (!target.isRecord()
                                        || target.getFields().stream()
                                                .anyMatch(field -> isCollaborator(field.getRawType())
                                                        && !field.getRawType().isRecord())))
                        .map(ArchitectureTest::topPackageOf))
                .doesNotContain("query", "edit", "rewind", "retention", "verify", "overview");
    }

    @Test
    void packagesFormNoCycle() {
        slices().matching(ROOT + "(*).(*)..").should().beFreeOfCycles().check(CLASSES);
        slices().matching(ROOT + "(**)").should().beFreeOfCycles().check(CLASSES);
    }

    @Test
    void onlyTheRatisPackageRunsARaftServer() {
        noClasses()
                .that()
                .resideOutsideOfPackages(
                        ROOT + "cluster.consensus.ratis..",
                        ROOT + "cluster.consensus.transport",
                        ROOT + "interfaces.volumes.kubernetes")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("org.apache.ratis..")
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage(ROOT + "cluster.consensus.transport")
                .should()
                .dependOnClassesThat()
                .haveSimpleName("RaftServer")
                .check(CLASSES);
    }

    @Test
    void onlyOneClassReflectsOnRatis() {
        assertThat(written()
                        .filter(type -> type.getPackageName().startsWith(ROOT + "cluster.consensus"))
                        .filter(type -> type.getDirectDependenciesFromSelf().stream()
                                .map(dependency -> dependency.getTargetClass().getName())
                                .anyMatch(name ->
                                        name.matches("java\\.lang\\.(reflect\\..*|invoke\\.(Method|Var)Handles?)")))
                        .map(JavaClass::getSimpleName))
                .containsOnly("RatisInternals");
    }

    @Test
    void kubernetesPackageUsesRatisOnlyForGrpcAndNetty() {
        assertThat(written()
                        .filter(type -> type.getPackageName().equals(ROOT + "interfaces.volumes.kubernetes"))
                        .flatMap(type -> type.getDirectDependenciesFromSelf().stream())
                        .map(dependency -> dependency.getTargetClass().getName())
                        .filter(name -> name.startsWith("org.apache.ratis.")))
                .isNotEmpty()
                .allMatch(name -> name.matches("org\\.apache\\.ratis\\.thirdparty\\.io\\.(grpc|netty)\\..*"));
    }

    /// A scheduled task that throws an exception silently stops running, so background loops have to use
    /// `Periodic`. `MemberChanges` is exempt, because its repeating task ends when the membership change finishes
    /// or times out.
    @Test
    void backgroundLoopsUseThePeriodicClass() {
        assertThat(written()
                        .filter(type -> type.getMethodCallsFromSelf().stream()
                                .anyMatch(call -> call.getName().matches("schedule(AtFixedRate|WithFixedDelay)")))
                        .map(JavaClass::getSimpleName))
                .containsExactly("MemberChanges");
    }

    /// Code should wait for futures through the class `Futures`. The other listed classes are exempt, because
    /// they need to turn a failed future into a result of their own.
    @Test
    void executionExceptionIsCaughtOnlyByClassesOnAnAllowlist() {
        assertThat(written()
                        .filter(type -> type.getCodeUnits().stream()
                                .flatMap(code -> code.getTryCatchBlocks().stream())
                                .flatMap(block -> block.getCaughtThrowables().stream())
                                .anyMatch(caught -> caught.isEquivalentTo(ExecutionException.class)))
                        .map(JavaClass::getSimpleName))
                .containsOnly("Futures", "LinkMeasurement", "RatisConsensus", "Run", "VolumeDriver");
    }

    /// Rewording a message must not change behavior, so code decides by an `ErrorCode`. The test finds searches
    /// in values that are named like messages, and searches for a phrase. Only `ExitReason` is exempt, which
    /// reads a message that old releases have stored.
    @Test
    void noCodeDecidesByTheWordingOfAMessage() throws IOException {
        String search = "\\s*\\.(contains|startsWith|endsWith|equals|indexOf|matches)\\(\\s*";
        Pattern matching = Pattern.compile("(?i:message|reason|why|error|problem|refusal|halted)[()]*" + search
                + "[\"A-Z]|" + search + "\"[^\"]*[a-z] [a-z]");
        List<String> found = new ArrayList<>();
        for (Path source : sources()) {
            if (matching.matcher(Files.readString(source)).find()) {
                found.add(source.getFileName().toString().replace(".java", ""));
            }
        }
        assertThat(found).containsOnly("ExitReason");
    }

    @Test
    void onlyOneClassLinksNativeCode() {
        noClasses()
                .that()
                .doNotHaveSimpleName("NativeCalls")
                .should()
                .callMethod(Linker.class, "nativeLinker")
                .check(CLASSES);
    }

    @Test
    void everyTypeNamedInTheArchitectureDocumentExists() throws IOException {
        Set<String> types =
                CLASSES.stream().map(JavaClass::getSimpleName).collect(Collectors.toCollection(TreeSet::new));
        types.addAll(List.of("ArchitectureTest", "WayOfAnEditIT"));
        assertThat(typesNamedIn("ARCHITECTURE.md"))
                .hasSizeBetween(1, 50)
                .filteredOn(name -> !types.contains(name))
                .isEmpty();
        assertThat(typesNamedIn("docs/inside/map.md"))
                .filteredOn(name -> !types.contains(name))
                .isEmpty();
    }

    private static Set<String> typesNamedIn(String page) throws IOException {
        return TYPE_NAME
                .matcher(Files.readString(Path.of(page)))
                .results()
                .map(found -> found.group(1))
                .collect(Collectors.toSet());
    }

    @Test
    void packagesRespectTheLayersOfTheArchitectureDiagram() throws IOException {
        List<String> layers = new ArrayList<>();
        Set<String> drawn = new TreeSet<>();
        for (String line : Files.readAllLines(Path.of("ARCHITECTURE.md"))) {
            if (line.startsWith("    | ")) {
                String[] cells = line.split("\\|");
                if (!cells[1].isBlank()) {
                    layers.add(cells[1].strip());
                }
                Stream.of(cells[2].strip().split(" +")).forEach(name -> drawn.add(layers.getLast() + "." + name));
            }
        }
        assertThat(inLayers()
                        .map(type -> layerOf(type) + "." + topPackageOf(type))
                        .collect(Collectors.toSet()))
                .isEqualTo(drawn);
        inLayers()
                .forEach(user -> assertThat(user.getDirectDependenciesFromSelf().stream()
                                .map(dependency -> dependency.getTargetClass().getBaseComponentType())
                                .filter(used -> used.getPackageName().startsWith(ROOT)))
                        .as("types that %s uses", user.getName())
                        .allMatch(used -> layers.indexOf(layerOf(used)) >= layers.indexOf(layerOf(user))));
    }

    @Test
    void noPackageHasMoreThan32Types() {
        assertThat(written()
                        .filter(JavaClass::isTopLevelClass)
                        .collect(Collectors.groupingBy(JavaClass::getPackageName, Collectors.counting()))
                        .entrySet())
                .isNotEmpty()
                .filteredOn(types -> types.getValue() > 32)
                .isEmpty();
    }

    /// A method is measured from its first annotation to its closing brace, using the compiler's parser.
    @Test
    void noFunctionHasMoreThan70Lines() throws IOException {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        Map<String, Long> lines = new TreeMap<>();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
            JavacTask task = (JavacTask)
                    compiler.getTask(null, files, null, null, null, files.getJavaFileObjectsFromPaths(sources()));
            SourcePositions positions = Trees.instance(task).getSourcePositions();
            for (CompilationUnitTree unit : task.parse()) {
                new TreeScanner<@Nullable Void, @Nullable Void>() {
                    @Override
                    public @Nullable Void visitMethod(MethodTree method, @Nullable Void nothing) {
                        long first = unit.getLineMap().getLineNumber(positions.getStartPosition(unit, method));
                        long last = unit.getLineMap().getLineNumber(positions.getEndPosition(unit, method));
                        lines.put(unit.getSourceFile().getName() + ":" + first, last - first + 1);
                        return super.visitMethod(method, null);
                    }
                }.scan(unit, null);
            }
        }
        assertThat(lines).isNotEmpty();
        assertThat(lines.entrySet())
                .filteredOn(function -> function.getValue() > 70)
                .isEmpty();
    }

    /// The parameter limit has two exemptions. A record that holds only values may have any number of components,
    /// and `NativeCalls.call` has to pass on the six arguments of a system call.
    @Test
    void noFunctionHasMoreThan7Parameters() {
        assertThat(written()
                        .flatMap(type -> type.getCodeUnits().stream())
                        .filter(function -> !function.getModifiers().contains(JavaModifier.SYNTHETIC))
                        .filter(function -> function.getRawParameterTypes().size() > 7)
                        .filter(function -> !(function.isConstructor()
                                && function.getOwner().isRecord()
                                && function.getRawParameterTypes().stream()
                                        .noneMatch(ArchitectureTest::isCollaborator)))
                        .map(function -> function.getOwner().getSimpleName() + "." + function.getName()))
                .containsExactly("NativeCalls.call");
    }

    /// Returns whether the type is a callback, or a Lockstep class that is compared by identity and not by value.
    private static boolean isCollaborator(JavaClass type) {
        return type.getPackageName().equals("java.util.function")
                || type.isEquivalentTo(Runnable.class)
                || (isWritten(type)
                        && !type.isInterface()
                        && !type.isEnum()
                        && type.tryGetMethod("equals", Object.class).isEmpty());
    }

    /// Records are exempt, because they are values. Command classes are exempt, because they have one field per
    /// command-line option.
    @Test
    void noClassHasMoreThan20Fields() {
        assertThat(written()
                        .filter(type -> !type.isRecord() && !topPackageOf(type).equals("cli"))
                        .filter(type -> type.getFields().stream()
                                        .filter(field -> !field.getModifiers().contains(JavaModifier.STATIC))
                                        .count()
                                > 20)
                        .map(JavaClass::getName))
                .isEmpty();
    }

    /// A record is a value or a bundle of collaborators. A type that needs a lock, an atomic variable or a
    /// concurrent collection has mutable state, and has to be a class. A record may refer to a future or to an
    /// executor.
    @Test
    void noRecordHasConcurrentState() {
        List<JavaClass> records = written().filter(JavaClass::isRecord).toList();
        assertThat(records).isNotEmpty();
        assertThat(records.stream()
                        .flatMap(type -> type.getFields().stream())
                        .filter(field -> !field.getModifiers().contains(JavaModifier.STATIC))
                        .filter(field -> field.getRawType().getPackageName().startsWith("java.util.concurrent"))
                        .filter(field -> !field.getRawType().isAssignableTo(Future.class)
                                && !field.getRawType().isAssignableTo(Executor.class))
                        .map(JavaField::getFullName))
                .isEmpty();
        assertThat(records.stream()
                        .flatMap(type -> type.getMethods().stream())
                        .filter(method -> method.getModifiers().contains(JavaModifier.SYNCHRONIZED))
                        .map(JavaMethod::getFullName))
                .isEmpty();
    }

    @Test
    void folderReplicaClassHasNoMutableFields() {
        assertThat(CLASSES.get(ROOT + "replication.replica.FolderReplica").getFields())
                .allMatch(field -> field.getModifiers().contains(JavaModifier.FINAL)
                        && (field.getModifiers().contains(JavaModifier.STATIC)
                                || !field.getRawType().isPrimitive()));
    }

    @Test
    void namesOfTopLevelTypesAreUnique() {
        Map<String, List<JavaClass>> named = written().collect(Collectors.groupingBy(JavaClass::getSimpleName));
        assertThat(named.values().stream()
                        .filter(same -> same.size() > 1 && same.stream().anyMatch(JavaClass::isTopLevelClass))
                        .map(ArchitectureTest::names))
                .isEmpty();
    }

    /// Types that are nested in a sealed interface are exempt, because their names are always qualified, as in
    /// `Outcome.Refused`.
    @Test
    void noFileUsesTwoTypesWithTheSameName() {
        Map<String, Set<JavaClass>> used = new TreeMap<>();
        written()
                .forEach(type -> Stream.concat(
                                Stream.of(type),
                                type.getDirectDependenciesFromSelf().stream().map(Dependency::getTargetClass))
                        .filter(one -> isWritten(one) && !isCase(one))
                        .forEach(one -> used.computeIfAbsent(
                                        type.getName().split("\\$")[0] + " " + one.getSimpleName(),
                                        _ -> new HashSet<>())
                                .add(one)));
        assertThat(used.values().stream()
                        .filter(same -> same.size() > 1)
                        .map(ArchitectureTest::names)
                        .distinct())
                .isEmpty();
    }

    private static boolean isCase(JavaClass type) {
        return type.getEnclosingClass()
                .filter(family -> family.reflect().isSealed())
                .isPresent();
    }

    private static String names(Collection<JavaClass> types) {
        return types.stream()
                .map(type -> type.getName().substring(ROOT.length()))
                .sorted()
                .toList()
                .toString();
    }

    private static Stream<JavaClass> written() {
        return CLASSES.stream().filter(ArchitectureTest::isWritten);
    }

    private static boolean isWritten(JavaClass type) {
        return type.getName().startsWith(ROOT)
                && !topPackageOf(type).equals("wire")
                && !type.isAnonymousClass()
                && !type.isArray()
                && !type.getSimpleName().equals("package-info");
    }

    private static List<Path> sources() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("src/main/java"))) {
            return files.filter(one -> one.toString().endsWith(".java")).toList();
        }
    }

    /// Returns the type's package name without the root package and the layer, for example `catalog.records`.
    private static String packageOf(JavaClass type) {
        String name = type.getPackageName().substring(ROOT.length());
        return name.substring(name.indexOf('.') + 1);
    }

    private static String layerOf(JavaClass type) {
        return type.getPackageName().substring(ROOT.length()).split("\\.")[0];
    }

    /// Returns all classes except the main class and the `package-info` classes of the layers.
    private static Stream<JavaClass> inLayers() {
        return CLASSES.stream()
                .filter(type -> type.getPackageName().substring(ROOT.length()).contains("."));
    }

    private static String topPackageOf(JavaClass type) {
        return packageOf(type).split("\\.")[0];
    }
}
