package dev.lockstep.interfaces.cli.text;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;

/// Reads text resources that are bundled with the program, such as `help.txt`.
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
