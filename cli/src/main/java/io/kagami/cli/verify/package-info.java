/** Drives and reports a verification. The brokers do the comparing, because only they hold the source's credentials. */
package io.kagami.cli.verify;
