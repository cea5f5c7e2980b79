package dev.lockstep.interfaces.cli.server;

import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "node",
        description = "Run this server's nodes, one for each folder, in the foreground. Use the same command for every"
                + " later start.")
public final class NodeCommand implements Callable<Integer> {
    @Mixin
    private NodeOptions options = new NodeOptions();

    @Option(
            names = "--peers",
            description = "Only for a cluster on one machine: the list of all nodes, including this node. Example:"
                    + " node1=127.0.0.1:8001,node2=...")
    private @Nullable String peers;

    @Option(
            names = "--stop-at-end-of-input",
            description = "Stop when standard input is closed, so that the node exits together with the program"
                    + " that started it.")
    private boolean isBoundToInput;

    @Override
    public Integer call() {
        Thread running = Thread.currentThread();
        if (isBoundToInput) {
            Thread.ofPlatform().daemon(true).name("input").start(() -> stopAtEndOfInput(running));
        }
        try {
            if (peers == null) {
                return new NodeGroup(options).run();
            }
            NodeConfig config = options.configured(peers);
            NodeRun.inForeground(config, options.https(), node -> {});
            return ExitCode.OK;
        } catch (InterruptedException stopped) {
            return ExitCode.OK;
        } catch (StartRefused | IOException refused) {
            return NodeRun.ended(refused, String.valueOf(refused.getMessage()));
        }
    }

    private static void stopAtEndOfInput(Thread running) {
        try {
            System.in.transferTo(OutputStream.nullOutputStream());
        } catch (IOException ended) {
            // A read error counts as the end of the input.
        }
        LogFormat.tell("standard input was closed, so the node is stopping");
        running.interrupt();
    }
}
