/** Mirrors of real and scripted sources: their data, life cycle, failures and inspection. */
package io.kagami.it.mirror;
