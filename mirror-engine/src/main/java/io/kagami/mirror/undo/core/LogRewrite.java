package io.kagami.mirror.undo.core;

/** What the stop of an undo does to one log. */
public record LogRewrite() {}
