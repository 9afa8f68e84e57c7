import { useEffect, useRef, useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Problem } from "../components/loaded-content.tsx";
import { Field } from "../forms/fields.tsx";
import { readSetupCode } from "./setup-code.ts";

const WHERE_TO_FIND =
  "To see it, run “sudo pi-controller status” on the node, or look at its console, its log or the card’s printed label. It proves that this Raspberry Pi is yours.";

interface Properties {
  readonly value: string;
  readonly onInput: (value: string) => void;
  readonly autoFocus?: boolean;
}

/** A field for a set-up code, with a QR scanner if the browser supports one. */
export function CodeField({ value, onInput, autoFocus = false }: Properties) {
  const [scanning, setScanning] = useState(false);
  const entered = readSetupCode(value);
  const progress =
    entered.state === "complete"
      ? "The code is complete."
      : entered.state === "incomplete"
        ? entered.problem
        : WHERE_TO_FIND;
  const take = (code: string) => {
    setScanning(false);
    onInput(code);
  };
  return (
    <div class="rows">
      <Field
        label="Set-up code"
        value={value}
        onInput={onInput}
        autoFocus={autoFocus}
        code
        placeholder="XXXXX-XXXXX-XXXXX-XXXXX"
        hint={progress}
        name="code"
      />
      {canScan() && !scanning && <Button text="Scan with camera" onClick={() => setScanning(true)} />}
      {scanning && <CameraScanner onCode={take} onClose={() => setScanning(false)} />}
    </div>
  );
}

interface CameraScannerProperties {
  readonly onCode: (code: string) => void;
  readonly onClose: () => void;
}

/** Fast enough that the camera need not be held still, and slow enough for an old phone. */
const SCAN_EVERY_MS = 200;

/** Shows the camera's picture until it contains a set-up code. The picture never leaves the browser. */
function CameraScanner({ onCode, onClose }: CameraScannerProperties) {
  const video = useRef<HTMLVideoElement>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const [seen, setSeen] = useState(false);
  useEffect(() => {
    const stopped = new AbortController();
    const element = video.current;
    if (element !== null) {
      scan(element, stopped.signal, { onCode, onOtherCode: () => setSeen(true) }).catch((error: unknown) => {
        if (!stopped.signal.aborted) setProblem(problemText(error));
      });
    }
    return () => stopped.abort();
  }, []);
  return (
    <div class="rows scanner">
      {problem === null ? (
        <>
          <video ref={video} muted playsInline aria-label="Camera view" />
          <p class="hint" role="status">
            {seen
              ? "This QR code does not contain a set-up code."
              : "Point the camera at the QR code of the node."}
          </p>
        </>
      ) : (
        <Problem text={problem} />
      )}
      <Button text={problem === null ? "Stop camera" : "Close"} look="quiet" onClick={onClose} />
    </div>
  );
}

interface Findings {
  readonly onCode: (code: string) => void;
  readonly onOtherCode: () => void;
}

async function scan(video: HTMLVideoElement, signal: AbortSignal, findings: Findings): Promise<void> {
  const detector = await qrDetector();
  if (detector === null) throw new DOMException("No QR code detector", "NotSupportedError");
  const stream = await navigator.mediaDevices.getUserMedia({ video: { facingMode: "environment" } });
  const stop = () => {
    for (const track of stream.getTracks()) track.stop();
  };
  if (signal.aborted) return stop();
  signal.addEventListener("abort", stop);
  video.srcObject = stream;
  await video.play();
  while (!signal.aborted) {
    for (const { rawValue } of await detector.detect(video)) {
      const entered = readSetupCode(rawValue);
      if (entered.state === "complete") {
        stop();
        findings.onCode(entered.code);
        return;
      }
      findings.onOtherCode();
    }
    await new Promise((resolve) => setTimeout(resolve, SCAN_EVERY_MS));
  }
}

function problemText(error: unknown): string {
  const name = error instanceof DOMException ? error.name : "";
  if (name === "NotAllowedError")
    return "The browser has no permission to use the camera. Type or paste the code instead.";
  if (name === "NotFoundError") return "No camera found. Type or paste the code instead.";
  return "The camera cannot be used here. Type or paste the code instead.";
}

/** The part of the Shape Detection API used here. TypeScript has no types for it, since few browsers support it. */
interface BarcodeDetector {
  detect(source: HTMLVideoElement): Promise<readonly { readonly rawValue: string }[]>;
}
interface BarcodeDetectorClass {
  new (options: { readonly formats: readonly string[] }): BarcodeDetector;
  getSupportedFormats(): Promise<readonly string[]>;
}

/** The browser's barcode detector; undefined if it has none or cannot use a camera. */
function detectorClass(): BarcodeDetectorClass | undefined {
  const { BarcodeDetector } = window as { readonly BarcodeDetector?: BarcodeDetectorClass };
  const camera = window.isSecureContext && "mediaDevices" in navigator;
  return camera ? BarcodeDetector : undefined;
}

function canScan(): boolean {
  return detectorClass() !== undefined;
}

/** Creates a QR code detector; null if the browser does not support that format. */
async function qrDetector(): Promise<BarcodeDetector | null> {
  const Detector = detectorClass();
  if (Detector === undefined) return null;
  const formats = await Detector.getSupportedFormats();
  return formats.includes("qr_code") ? new Detector({ formats: ["qr_code"] }) : null;
}
