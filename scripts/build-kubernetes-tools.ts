// `npm run kubernetes-tools`: collects what Kubernetes needs around it in the build cache, unless it is there: etcd, kine,
// containerd, runc, CNI plugins, the image that test containers run, and Knative's CRD. Installs nothing.
import { execFileSync } from "node:child_process";
import { copyFileSync, existsSync, globSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import {
  CNI_PLUGINS,
  KINE_MODULE,
  KNATIVE_MODULE,
  KUBERNETES_TOOLS,
  knativeServiceCrd,
  kubernetesTools,
  TEST_IMAGE,
  TOOLS_RELEASE,
} from "../test/support/kubernetes-tools.ts";
import { buildOnce, type Succeed } from "./build-once.ts";
import { packLayer, writeArchive } from "./container/oci-archive.ts";
import { downloadPackage, downloadPackagesOf, downloadWithDependencies } from "./debian-source.ts";
import { provideGo } from "./go-toolchain.ts";
import { ownArchitecture } from "./package/architecture.ts";

await buildOnce({
  what: "directory of Kubernetes tools",
  directory: dirname(kubernetesTools),
  result: kubernetesTools,
  programs: { "dpkg-deb": "dpkg", gcc: "gcc libc6-dev" },
  build: async (directory, succeed) => {
    const tools = folder(directory, "tools");
    const bin = folder(tools, "bin");
    await copyDebianPrograms(bin, folder(directory, "debian"), succeed);
    await buildKine(bin, folder(directory, "kine"), succeed);
    await buildTestImage(join(tools, "test-image.tar"), folder(directory, "image"), succeed);
    return tools;
  },
});

await buildOnce({
  what: "CRD of Knative Services",
  directory: dirname(knativeServiceCrd),
  result: knativeServiceCrd,
  programs: {},
  build: async (directory, succeed) => {
    const go = await provideGo(directory, succeed);
    const modules = folder(directory, "modules");
    // Go makes its modules read-only by default, and the directory could then not be removed.
    await succeed(directory, [
      "env",
      `GOMODCACHE=${modules}`,
      go,
      "mod",
      "download",
      "-modcacherw",
      KNATIVE_MODULE,
    ]);
    return join(modules, KNATIVE_MODULE, "config/core/300-resources/service.yaml");
  },
});

function folder(parent: string, name: string): string {
  const path = join(parent, name);
  mkdirSync(path);
  return path;
}

async function copyDebianPrograms(bin: string, scratch: string, succeed: Succeed): Promise<void> {
  const packages = [
    ...downloadPackagesOf(TOOLS_RELEASE, Object.keys(KUBERNETES_TOOLS), folder(scratch, "packages")),
    // These link against the machine's libraries, so they come from its own release.
    ...["runc", "containernetworking-plugins"].map((name) => downloadPackage(name, folder(scratch, name))),
  ];
  const unpacked = folder(scratch, "unpacked");
  await unpack(packages, unpacked, succeed);
  for (const program of [...Object.values(KUBERNETES_TOOLS).flat(), "runc", ...CNI_PLUGINS]) {
    const places = ["usr/bin", "usr/sbin", "usr/lib/cni"].map((place) => join(unpacked, place, program));
    copyFileSync(places.find(existsSync) ?? "", join(bin, program));
  }
}

async function buildKine(bin: string, scratch: string, succeed: Succeed): Promise<void> {
  const go = await provideGo(scratch, succeed);
  // SQLite is C code.
  const variables = ["GOTOOLCHAIN=auto", "CGO_ENABLED=1", `GOBIN=${bin}`];
  await succeed(scratch, ["env", ...variables, go, "install", KINE_MODULE]);
}

async function buildTestImage(archive: string, scratch: string, succeed: Succeed): Promise<void> {
  const root = folder(scratch, "root");
  const packages = downloadWithDependencies(
    TOOLS_RELEASE,
    ["busybox-static", "curl"],
    folder(scratch, "packages"),
  );
  await unpack(packages, root, succeed);
  completeRoot(root);
  const [name = "", version = ""] = basename(TEST_IMAGE).split(":");
  await writeArchive(archive, {
    name,
    version,
    architecture: ownArchitecture(),
    layers: [await packLayer(root, scratch)],
    config: { Env: ["PATH=/usr/bin"], Cmd: ["sleep", "infinity"] },
  });
}

async function unpack(packages: readonly string[], to: string, succeed: Succeed): Promise<void> {
  for (const file of packages) await succeed(to, ["dpkg-deb", "--extract", file, "."]);
}

/** Adds what Debian's packages leave to the installer, and removes what no program in the image reads. */
function completeRoot(root: string): void {
  for (const unused of ["usr/share", ...globSync("usr/lib/*/gconv", { cwd: root })])
    rmSync(join(root, unused), { recursive: true });
  for (const name of ["bin", "lib", "lib64"]) symlinkSync(`usr/${name}`, join(root, name));
  const programs = join(root, "usr/bin");
  const applets = execFileSync(join(programs, "busybox"), ["--list"], { encoding: "utf8" })
    .trim()
    .split("\n");
  for (const applet of applets)
    if (!existsSync(join(programs, applet))) symlinkSync("busybox", join(programs, applet));
  for (const name of ["dev", "proc", "root", "run", "sys", "tmp"]) mkdirSync(join(root, name));
  mkdirSync(join(root, "etc"), { recursive: true });
  writeFileSync(join(root, "etc/passwd"), "root:x:0:0:root:/root:/bin/sh\n");
  writeFileSync(join(root, "etc/group"), "root:x:0:\n");
}
