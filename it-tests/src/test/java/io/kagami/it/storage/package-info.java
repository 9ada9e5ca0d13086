/** Data directories: file formats, crashes, disk faults, retention and adoption. */
package io.kagami.it.storage;
