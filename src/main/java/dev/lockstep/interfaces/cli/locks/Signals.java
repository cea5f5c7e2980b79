package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.disk.linux.NativeCalls;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.function.Consumer;

/// Catches the signals that a wrapper passes on to its command.
///
/// The only API for this is `sun.misc.Signal`, which the JDK keeps in the module `jdk.unsupported` (JEP 260). It is
/// called by reflection, because the compiler warns about every direct use, and that warning cannot be suppressed.
final class Signals {
    /// The signals, with their numbers. The JVM reserves SIGQUIT.
    static final Map<String, Integer> PASSED =
            Map.of("HUP", 1, "INT", 2, "USR1", 10, "USR2", 12, "TERM", 15, "WINCH", 28);

    private static final int QUIT = 3;

    private Signals() {}

    /// @param handler receives the name of each signal, on a thread of its own
    static void handle(Consumer<String> handler) {
        // The JVM would print a thread dump into the output of the command, and keep running.
        NativeCalls.resetSignal(QUIT);
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> callback = Class.forName("sun.misc.SignalHandler");
            Method nameOf = signal.getMethod("getName");
            Object proxy = Proxy.newProxyInstance(
                    Signals.class.getClassLoader(), new Class<?>[] {callback}, (_, _, arguments) -> {
                        handler.accept((String) nameOf.invoke(arguments[0]));
                        return null;
                    });
            for (String name : PASSED.keySet()) {
                // The JVM uses SIGUSR2 itself, unless the launcher has told it to use another signal.
                if (!name.equals("USR2") || System.getenv("_JAVA_SR_SIGNUM") != null) {
                    signal.getMethod("handle", signal, callback)
                            .invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
                }
            }
        } catch (ReflectiveOperationException missing) {
            throw new IllegalStateException("this Java runtime cannot catch signals", missing);
        }
    }
}
