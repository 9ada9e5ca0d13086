/** The rows in which mirrors and their sources are printed. */
package io.kagami.cli.mirrors.report;
