/**
 * {@code kagami move}. It runs a node as a buffer, which mirrors the source and pushes to the target. {@code Move} has the steps, and {@code Relay} the
 * requests to that node.
 */
package io.kagami.cli.move;
