/** Reads the SCRAM users of another cluster from its files. No message or cause quotes their content, which is secret. */
package io.kagami.cli.users;
