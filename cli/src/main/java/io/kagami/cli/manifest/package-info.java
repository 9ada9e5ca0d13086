/**
 * The YAML file of {@code kagami mirrors apply}. {@link io.kagami.cli.manifest.ManifestReader} turns it into mirror configs with their lines, and
 * {@link io.kagami.cli.manifest.ManifestWriter} writes it. Neither resolves references or contacts a broker.
 */
package io.kagami.cli.manifest;
