import type { VNode } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { withStorage } from "../start/storage.ts";

/** Even a Pi Zero has answered a page's requests by then. */
const RESERVE_MS = 3000;

/** Keeps the room that its child took on the last visit while that loads, so that the content below it does not jump. */
export function ReservedHeight({ children }: { readonly children: VNode }) {
  const key = `attention-height:${document.baseURI}`;
  const [reservedPx, setReservedPx] = useState(
    () => Number(withStorage((storage) => storage.getItem(key))) || 0,
  );
  const ref = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const timer = setTimeout(() => setReservedPx(0), RESERVE_MS);
    return () => clearTimeout(timer);
  }, []);
  useEffect(() => {
    const child = ref.current?.firstElementChild;
    if (!child) return;
    const remember = () => {
      const { height } = child.getBoundingClientRect();
      if (!child.isConnected || height < reservedPx) return;
      withStorage((storage) => (height > 0 ? storage.setItem(key, String(height)) : storage.removeItem(key)));
    };
    // The observer does not report a child that stays hidden.
    remember();
    const observer = new ResizeObserver(remember);
    observer.observe(child);
    return () => observer.disconnect();
  }, [reservedPx]);
  return (
    <div
      ref={ref}
      data-reserved
      style={reservedPx > 0 ? { minHeight: `${reservedPx}px` } : { display: "contents" }}
    >
      {children}
    </div>
  );
}
