// Files in the partitions of an image, written as a normal user: nothing is mounted.
import { chmod, mkdtempDisposable, readdir, readlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, dirname, join, relative } from "node:path";
import { runProgram } from "../programs.ts";

/** The FAT partition of an image, by mtools. */
export class FatPartition {
  readonly #directory: string;
  readonly #drive: string;

  /** @param path of the image; its name must have no `@@` in it */
  constructor(path: string, offset: number) {
    this.#directory = dirname(path);
    this.#drive = `${basename(path)}@@${offset}`;
  }

  /** @returns undefined when there is no such file */
  async read(name: string): Promise<Buffer | undefined> {
    const { code, stdout } = await this.#run(["mtype", "-i", this.#drive, `::/${name}`]);
    return code === 0 ? stdout : undefined;
  }

  /** The names of the files in its top folder. @throws Error on failure */
  async list(): Promise<string[]> {
    const { code, stdout, stderr } = await this.#run(["mdir", "-a", "-b", "-i", this.#drive, "::/"]);
    if (code !== 0) throw new Error(`The boot partition cannot be read: ${stderr.trim()}`);
    return [...stdout.toString().matchAll(/^::\/([^/\n]+)$/gm)].map(([, name = ""]) => name);
  }

  /** Writes a file, replacing any of the same name. @throws Error on failure */
  async write(name: string, content: string | Buffer): Promise<void> {
    const { code, stderr } = await this.#run(["mcopy", "-o", "-i", this.#drive, "-", `::/${name}`], content);
    if (code !== 0) throw new Error(`${name} cannot be written to the boot partition: ${stderr.trim()}`);
  }

  #run(command: readonly string[], input: string | Buffer = "") {
    return runProgram(command, { directory: this.#directory, input, debianPackage: "mtools" });
  }
}

/**
 * The ext4 partition of an image, accessed with e2fsprogs. Paths must be absolute, and contain no symlinks, white space or
 * quotes.
 */
export class Ext4Partition {
  readonly #directory: string;
  readonly #device: string;

  /** @param path of the image; its name must have no `?` in it */
  constructor(path: string, offset: number) {
    this.#directory = dirname(path);
    this.#device = `${basename(path)}?offset=${offset}`;
  }

  /** @returns undefined when there is no such file */
  async read(path: string): Promise<Buffer | undefined> {
    const { stdout, complaints } = await this.#debugfs(["-R", `cat ${path}`]);
    return complaints === "" ? stdout : undefined;
  }

  /** Whether there is a file or folder at this path. */
  async has(path: string): Promise<boolean> {
    return (await this.#missing([path])).length === 0;
  }

  /** The names in a folder; none if it does not exist. */
  async list(folder: string): Promise<string[]> {
    const { stdout } = await this.#debugfs(["-R", `ls -p ${folder}`]);
    // Each line is /inode/mode/owner/group/name/size/. Deleted entries have inode 0.
    const entries = stdout.toString().matchAll(/^\/[1-9]\d*\/\d+\/\d+\/\d+\/([^/]+)\//gm);
    return [...entries].map(([, name = ""]) => name).filter((name) => name !== "." && name !== "..");
  }

  /** Writes a file owned by root, replacing any of the same name. @param mode its permissions */
  async write(path: string, content: Buffer | string, mode: number): Promise<void> {
    await using directory = await mkdtempDisposable(join(tmpdir(), "pi-controller-image-"));
    const source = join(directory.path, "content");
    await writeFile(source, content);
    await chmod(source, mode);
    await this.#change([...((await this.has(path)) ? [`rm ${path}`] : []), `write ${source} ${path}`]);
  }

  /**
   * Copies a directory's contents to the root of the file system, owned by root. Existing folders are merged; existing
   * files are an error.
   *
   * @param directory next to the image
   */
  async add(directory: string): Promise<void> {
    const entries = (await readdir(directory, { recursive: true, withFileTypes: true })).map((entry) => {
      const source = join(entry.parentPath, entry.name);
      return { entry, source, path: `/${relative(directory, source)}` };
    });
    const folders = entries.filter(({ entry }) => entry.isDirectory()).map(({ path }) => path);
    // debugfs damages the file system when it is told to make a folder again.
    const requests = (await this.#missing(folders)).sort().map((path) => `mkdir ${path}`);
    for (const { entry, source, path } of entries) {
      if (entry.isSymbolicLink()) requests.push(`symlink ${path} ${await readlink(source)}`);
      // Relative to debugfs's working directory, so that the path contains none of the user's folder names.
      else if (entry.isFile()) requests.push(`write ${relative(this.#directory, source)} ${path}`);
    }
    await this.#change(requests);
  }

  /** @throws Error when the file system is damaged */
  async check(): Promise<void> {
    const command = ["e2fsck", "-f", "-n", this.#device];
    const { code, stdout } = await runProgram(command, this.#options());
    if (code !== 0) throw new Error(`The image's ext4 file system is damaged:\n${stdout.toString().trim()}`);
  }

  /** Which of these files or folders are not there. */
  async #missing(paths: readonly string[]): Promise<string[]> {
    const { complaints } = await this.#debugfs(
      ["-f", "-"],
      paths.map((path) => `stat ${path}`),
    );
    const missing = new Set(complaints.split("\n").map((line) => line.replace(/: File not found.*/, "")));
    return paths.filter((path) => missing.has(path));
  }

  async #change(requests: readonly string[]): Promise<void> {
    const { complaints } = await this.#debugfs(["-w", "-f", "-"], requests);
    if (complaints !== "") throw new Error(`The image's ext4 file system cannot be written: ${complaints}`);
  }

  /** debugfs always exits with 0, and reports errors on stderr after its version line. */
  async #debugfs(flags: readonly string[], requests: readonly string[] = []) {
    const command = ["debugfs", ...flags, this.#device];
    const input = requests.map((request) => `${request}\n`).join("");
    const { stdout, stderr } = await runProgram(command, { ...this.#options(), input });
    return { stdout, complaints: stderr.replace(/^debugfs \d.*\n?/, "").trim() };
  }

  #options() {
    return { directory: this.#directory, debianPackage: "e2fsprogs" };
  }
}
