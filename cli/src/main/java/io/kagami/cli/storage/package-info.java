/** The storage commands that use a running cluster. */
package io.kagami.cli.storage;
