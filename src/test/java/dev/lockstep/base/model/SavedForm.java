package dev.lockstep.base.model;

import java.nio.charset.StandardCharsets;

/// The encodings and line endings with which different editors save the same text.
public enum SavedForm {
    CLEAN,
    BYTE_ORDER_MARK,
    WINDOWS_LINE_ENDS,
    UTF_16_LITTLE_ENDIAN,
    UTF_16_BIG_ENDIAN,
    UTF_16_WITHOUT_MARK,
    NO_BREAK_SPACE_AT_LINE_ENDS;

    public byte[] of(String text) {
        String windows = text.replace("\n", "\r\n");
        return switch (this) {
            case CLEAN -> text.getBytes(StandardCharsets.UTF_8);
            case BYTE_ORDER_MARK -> ("\ufeff" + text).getBytes(StandardCharsets.UTF_8);
            case WINDOWS_LINE_ENDS -> windows.getBytes(StandardCharsets.UTF_8);
            case UTF_16_LITTLE_ENDIAN -> ("\ufeff" + windows).getBytes(StandardCharsets.UTF_16LE);
            case UTF_16_BIG_ENDIAN -> ("\ufeff" + text).getBytes(StandardCharsets.UTF_16BE);
            case UTF_16_WITHOUT_MARK -> windows.getBytes(StandardCharsets.UTF_16LE);
            case NO_BREAK_SPACE_AT_LINE_ENDS -> text.replace("\n", "\u00a0\n").getBytes(StandardCharsets.UTF_8);
        };
    }
}
