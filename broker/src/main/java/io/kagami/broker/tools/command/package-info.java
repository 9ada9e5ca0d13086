/** Argument parsing for the broker's programs. It uses picocli's programmatic API, which starts faster than annotations. */
package io.kagami.broker.tools.command;
