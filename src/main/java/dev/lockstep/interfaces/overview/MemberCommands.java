package dev.lockstep.interfaces.overview;

import dev.lockstep.interfaces.node.status.Finding.Advice;

/// Builds the commands that the [Verdict] recommends for one member. A server is reached with `ssh`, and a
/// Kubernetes pod with `kubectl`.
record MemberCommands(MemberFacts member, ClusterFacts facts) {
    private static final String RESTART = "systemctl restart lockstep";

    /// Returns a command that runs `command` on the member's machine, or in its pod if it is a Lockstep command.
    String run(String command) {
        String[] pod = member.report().getPod().split("/", 2);
        String unprivileged = command.replaceFirst("^sudo ", "");
        if (pod.length == 2 && unprivileged.startsWith("lockstep ")) {
            return "kubectl --namespace " + pod[0] + " exec " + pod[1] + " -- " + unprivileged;
        }
        boolean isHere = member.isOnLoopback() || (member.node().equals(facts.node()) && pod.length != 2);
        return isHere ? command : "ssh " + member.address().host() + " " + command;
    }

    /// Returns the advice for a member that does not answer.
    ///
    /// @param text the advice for a server, without the final punctuation
    Advice start(String text) {
        if (facts.podNamespace().isPresent()) {
            return new Advice(
                    "Check the machine " + member.node() + " and its Lockstep pod:",
                    "kubectl --namespace " + facts.podNamespace().get()
                            + " get pods --output wide --field-selector spec.nodeName=" + member.node(),
                    null);
        }
        return member.isOnLoopback()
                ? Advice.of(text + ".")
                : new Advice(text + ":", "ssh " + member.address().host() + " " + RESTART, null);
    }

    Advice replace() {
        return facts.podNamespace().isPresent()
                ? new Advice(
                        "If the machine will not return, delete its Node object:",
                        "kubectl delete node " + member.node(),
                        null)
                : new Advice("If its disk is lost, replace the node.", null, "nodes/" + member.node());
    }

    static Advice addServer(ClusterFacts facts) {
        return facts.podNamespace().isPresent()
                ? Advice.of("Add a machine to the Kubernetes cluster. It joins automatically.")
                : new Advice("Add another server:", "lockstep invite", "nodes");
    }
}
