package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.LastingFindings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/// A change of the cluster's health, in the form that a health hook gets as JSON.
///
/// @param findings all findings that apply now, including those that have `begun`
public record Notification(
        String folder,
        String node,
        String subject,
        String text,
        List<Finding> begun,
        List<Finding> ended,
        List<Finding> findings) {
    /// If nothing has changed, the result is a test message.
    static Notification of(String folder, String node, List<Finding> before, List<Finding> now) {
        List<Finding> begun = LastingFindings.without(now, before);
        List<Finding> ended = LastingFindings.without(before, now);
        List<String> lines = new ArrayList<>();
        for (Finding one : begun) {
            lines.add(one.title() + " [" + one.code() + "]");
            one.advice().forEach(line -> lines.add("  " + line));
        }
        ended.forEach(one -> lines.add("Resolved: " + one.title()));
        if (lines.isEmpty()) {
            lines.add("This is a test notification.");
        }
        LastingFindings.without(now, begun).forEach(one -> lines.add("Unchanged: " + one.title()));
        lines.addAll(List.of("", "Sent by " + node + " for the folder " + folder + "."));
        // A file name must not be able to start a line, because `mail` takes some lines as commands.
        lines.replaceAll(line -> line.replaceAll("\\p{Cntrl}", "?"));
        return new Notification(
                folder, node, "Lockstep: " + lines.getFirst(), String.join("\n", lines) + "\n", begun, ended, now);
    }

    boolean hasChanges() {
        return !begun.isEmpty() || !ended.isEmpty();
    }

    /// Runs the hook's command. It does not run in the folder, because the folder may be the problem.
    HookCommand.Ending send(Hook hook) throws IOException, InterruptedException {
        // A file system in memory still has space when the disk is full.
        Path memory = Path.of("/dev/shm");
        Path files = Files.isWritable(memory)
                ? Files.createTempDirectory(memory, "lockstep")
                : Files.createTempDirectory("lockstep");
        try {
            Path json = Files.writeString(
                    files.resolve("findings.json"), JsonMapper.shared().writeValueAsString(this));
            ProcessBuilder builder = new ProcessBuilder()
                    .redirectInput(
                            Files.writeString(files.resolve("text"), text).toFile());
            builder.environment().put("LOCKSTEP_FINDINGS", json.toString());
            builder.environment().put("LOCKSTEP_SUBJECT", subject);
            builder.environment().put("LOCKSTEP_FOLDER", folder);
            return new HookCommand().run(hook, builder);
        } finally {
            DurableFiles.removeTree(files);
        }
    }
}
