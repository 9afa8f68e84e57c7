import { MAX_VOLUMES } from "../../runtime/spec.ts";
import type { Volume } from "../model.ts";
import { nameOf } from "../names.ts";
import type { Field, Fields } from "./field.ts";
import { bytes, read } from "./values.ts";

export const DEFAULT_VOLUME_BYTES = 1024 ** 3;

const FORM = "NAME:/PATH, such as data:/var/lib/app";
/** The container needs what Kubernetes mounts there. */
const RESERVED_PATH = /^\/(?:$|(?:dev|proc|sys)(?:\/|$))/;

/** Reads a list of `NAME:/PATH`, `/PATH` or `{name, path, size}`, or a map of `NAME: /PATH`. */
export function readVolumes(field: Field): Volume[] {
  const volumes: Volume[] = [];
  for (const item of field.items(MAX_VOLUMES)) {
    for (const volume of readItem(item)) {
      if (volumes.some(({ name }) => name === volume.name)) item.fail(`repeats the name ${volume.name}`);
      if (volumes.some(({ path }) => path === volume.path)) item.fail("repeats another volume's path");
      volumes.push(volume);
    }
  }
  if (volumes.length > MAX_VOLUMES) field.fail(`must have at most ${MAX_VOLUMES} entries`);
  return volumes;
}

function readItem(item: Field): Volume[] {
  if (item.node.kind !== "map") return [readShortForm(item)];
  const entries = [...item.entries(MAX_VOLUMES)];
  if (entries.some(([key]) => /^(?:name|path|size|source|target|type)$/i.test(key)))
    return [item.object(readLongForm)];
  return entries.map(([name, path]) => volumeOf(path, name, path.text()));
}

function readShortForm(field: Field): Volume {
  const [first = "", second, mode = "rw", ...rest] = field
    .text()
    .split(":")
    .map((part) => part.trim());
  if (second === undefined) return volumeOf(field, undefined, first);
  const volume = volumeOf(field, first, second);
  return mode === "rw" && rest.length === 0 ? volume : field.fail(`takes no options: it must be ${FORM}`);
}

function readLongForm(fields: Fields): Volume {
  const name = fields.optional("name")?.text();
  const sizeBytes = read(fields.optional("size"), bytes) ?? DEFAULT_VOLUME_BYTES;
  return { ...volumeOf(fields.parent, name, fields.required("path").text()), sizeBytes };
}

/** @param name undefined to derive it from the path */
function volumeOf(field: Field, name: string | undefined, typedPath: string): Volume {
  if (name !== undefined && /^[.~$]|[/\\]/.test(name))
    field.fail(`names a folder of the node, which an app in a cluster cannot mount. Write ${FORM}`);
  const path = typedPath.replaceAll(/\/+/g, "/").replace(/(?<=.)\/$/, "");
  if (!path.startsWith("/") || /[:\p{Cc}]|\/\.\.?(?:\/|$)/u.test(path))
    field.fail(`needs an absolute path in the container. Write ${FORM}`);
  if (RESERVED_PATH.test(path)) field.fail("cannot be mounted at /, or in /dev, /proc or /sys");
  const key = name ?? path.replace(/^[^a-z0-9]+/i, "");
  if (!(name === undefined ? /./ : /^[a-z0-9][\w.-]*$/i).test(key))
    field.fail(`needs a name of ASCII letters, digits and hyphens. Write ${FORM}`);
  return { name: nameOf(key), path, sizeBytes: DEFAULT_VOLUME_BYTES };
}
