package dev.lockstep.interfaces.cli.text;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/// Reads the texts that are part of the program.
public final class Texts {
    private Texts() {}

    public static String read(String name) {
        try (InputStream text = Objects.requireNonNull(Texts.class.getResourceAsStream("/" + name), name)) {
            return new String(text.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }
}
