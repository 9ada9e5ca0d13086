/** The options and files from which a command gets its connection to a cluster. */
package io.kagami.cli.connection;
