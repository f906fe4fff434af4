const prefix = "lowerdir=";

/**
 * Rewrites the layers in the options of an overlay mount as paths relative to their common `directory`, in which the mount must then run.
 * The kernel takes one page of options, which the full paths of 56 layers would fill. Other mounts have no `directory`.
 */
export function shortenLayerPaths(options: readonly string[]): {
  readonly directory?: string;
  readonly shortened: readonly string[];
} {
  const index = options.findIndex((option) => option.startsWith(prefix));
  const layers = options[index]?.slice(prefix.length).split(":");
  if (layers === undefined) return { shortened: options };
  const [first = ""] = layers;
  let end = first.lastIndexOf("/") + 1;
  while (end > 1 && !layers.every((layer) => layer.startsWith(first.slice(0, end))))
    end = first.lastIndexOf("/", end - 2) + 1;
  const relative = layers.map((layer) => layer.slice(end));
  return { directory: first.slice(0, end), shortened: options.with(index, prefix + relative.join(":")) };
}
