package dev.lockstep.interfaces.cli.client;

import picocli.CommandLine.Option;

/// The base class of a command that can print the response of the node instead of a text.
public abstract class JsonCommand extends ApiCommand {
    @Option(names = "--json", description = "Print the API's JSON.")
    protected boolean isJson;
}
