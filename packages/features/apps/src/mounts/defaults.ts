// Decides what happens to a mount, from its place, its size and the owner's choice.
import { type AppMount, MOUNT_USES, type MountUse } from "../contract/index.ts";

/** An SD card copies this much in about 20 s, during which the app is down. */
export const MAX_ROLLBACK_BYTES = 256 * 1_024 ** 2;
/** A film collection would fill the keeper, and so end the backups of the app's database too. */
const MAX_OUTSIDE_BACKUP_BYTES = 1_024 ** 3;

const NO_DATA =
  /^\/(?:etc\/(?:localtime|timezone|machine-id)$|(?:dev|proc|sys|run(?!\/media\/)|var\/run|lib\/modules)(?:\/|$)|$)/;
const SYSTEM_FOLDER =
  /^\/(?:(?:etc|home|tmp|usr|var|var\/lib)$|(?:boot|(?:usr\/)?(?:s?bin|lib)|(?:etc|var\/lib)\/(?:docker|containerd|pi-controller[^/]*))(?:\/|$))/;
const GENERAL_FOLDER = /^\/(?:(?:media|mnt|opt|root|srv|home\/[^/]+)$|(?:etc|usr|var\/log)(?:\/|$))|\/\.ssh$/;
const TRANSIENT =
  /^\/(?:tmp|var\/(?:tmp|log|cache))\/|(?:^|[/_.-])(?:cache|te?mp|consume|inbox|incoming|(?:in)?completed?|import|export|transcode|download|queue|spool|watch|log|run|socket)s?$/i;

/** Whether apps empty a folder of this name as part of their work, or a boot removes it. */
export const isTransient = (source: string): boolean => TRANSIENT.test(source);
/** Whether somebody may keep their own files in a folder. */
export const isInHome = (source: string): boolean => source.startsWith("/home/");
/** Whether a path is mounted to tell the time, or to talk to the node. */
export const holdsNoData = (path: string): boolean => NO_DATA.test(path);
/** Whether replacing a folder's contents would break the node. */
export const isSystemFolder = (path: string): boolean => holdsNoData(path) || SYSTEM_FOLDER.test(path);
/** Whether a folder usually has the files of people or other programs too. */
export const isGeneralFolder = (path: string): boolean => GENERAL_FOLDER.test(path);

export interface MountTraits extends Pick<AppMount, "bytes" | "kind" | "source"> {
  readonly choice: readonly MountUse[] | undefined;
  /** Why it cannot be copied at all. */
  readonly obstacle: string | undefined;
  /** Why it is probably not the app's own data. */
  readonly doubt: string | undefined;
  /** Whether it lies outside the app's folder and volumes. */
  readonly isOutside: boolean;
  /** Whether it was small when the app first had it. A folder must not drop out of the backups by growing. */
  readonly wasSmall: boolean;
  readonly hasDatabase: boolean;
  readonly hasOtherWriters: boolean;
}

export function decideUses(mount: MountTraits): Pick<AppMount, "isChosen" | "reason" | "uses"> {
  const { choice, doubt, obstacle } = mount;
  if (mount.source === ".") return { uses: [...MOUNT_USES], isChosen: false, reason: null };
  if (obstacle !== undefined) return { uses: [], isChosen: choice?.length === 0, reason: obstacle };
  if (choice !== undefined) return { uses: [...choice], isChosen: true, reason: null };
  if (doubt !== undefined) return { uses: [], isChosen: false, reason: doubt };
  const exceeds = (limit: number): string | false =>
    !mount.hasDatabase && (mount.bytes ?? Infinity) > limit && "it is large";
  const personal = isInHome(mount.source) && !mount.hasDatabase && "it is in a home folder";
  const objections: Record<MountUse, string | false> = {
    backup: mount.isOutside && !mount.wasSmall && exceeds(MAX_OUTSIDE_BACKUP_BYTES),
    rollback: mount.hasOtherWriters
      ? "other containers write to it"
      : personal || exceeds(MAX_ROLLBACK_BYTES),
    move: mount.kind === "host" && "its path belongs to this node",
  };
  const reasons = new Set(Object.values(objections).filter((reason) => reason !== false));
  const uses = MOUNT_USES.filter((use) => objections[use] === false);
  return { uses, isChosen: false, reason: [...reasons].join(", and ") || null };
}
