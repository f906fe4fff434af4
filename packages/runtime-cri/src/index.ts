/**
 * Runs pods through containerd or CRI-O.
 *
 * @packageDocumentation
 */
export {};
