import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";

/** A peer's settings, as written for the released version. */
export interface Written {
  readonly about: string;
  readonly flags?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** Lines of `config.yaml`. */
  readonly file?: readonly string[];
}

/** The output of `--print-config` for them, or the peer's exit code. */
export function understood(
  { flags = [], environment = {}, file = [] }: Written,
  { program, directory }: { readonly program: readonly string[]; readonly directory: string },
): unknown {
  const config = join(directory, "config.yaml");
  writeFileSync(config, `${file.join("\n")}\n`);
  const [command = "", ...args] = [...program, "--print-config", "--config", config, ...flags];
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !name.startsWith("PI_CONTROLLER_")),
  );
  const { status, stdout } = spawnSync(command, args, { encoding: "utf8", env: { ...env, ...environment } });
  return status === 0 ? parse(stdout) : { code: status };
}

/** The scripts of `package.json`, and what the help of each offers: flags, suites, benchmarks. */
export function scriptsOf(tree: string): Readonly<Record<string, readonly string[]>> {
  const { scripts } = JSON.parse(readFileSync(join(tree, "package.json"), "utf8")) as {
    scripts: Readonly<Record<string, string>>;
  };
  return Object.fromEntries(
    Object.entries(scripts).map(([name, command]) => {
      const [, program] = /bootstrap\.mjs (\S+)/.exec(command) ?? [];
      if (program === undefined || !WITH_HELP.includes(name)) return [name, []];
      const { stdout, stderr } = spawnSync(process.execPath, [join(tree, program), "--help"], {
        encoding: "utf8",
      });
      const help = stdout + stderr;
      const [, names = ""] = /^(?:Suites|Benchmarks): ([^.;\n]*)/m.exec(help) ?? [];
      return [
        name,
        [...new Set([...(help.match(/--[a-z-]*[a-z]/g) ?? []), ...names.split(", ").filter(Boolean)])],
      ];
    }),
  );
}

const WITH_HELP = ["start", "test", "peer", "simulate", "bench"];
