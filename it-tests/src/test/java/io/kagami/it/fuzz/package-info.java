/** Fuzz targets for Jazzer. The script it-tests/fuzz runs them. */
package io.kagami.it.fuzz;
