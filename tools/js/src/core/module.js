// SPDX-License-Identifier: Apache-2.0
// Compiles the WebAssembly module, once for all peers. It is shipped in xz, which is a quarter smaller than gzip.
import { BoatoError } from "../errors.js";
import { readModule } from "#platform";

/** @type {Promise<WebAssembly.Module> | undefined} */
let compiled;

async function compile() {
  const unpacked = await readModule();
  return WebAssembly.compileStreaming(new Response(unpacked, { headers: { "content-type": "application/wasm" } }));
}

/** After a failure, the next call tries again. */
export function compiledModule() {
  compiled ??= compile().catch((error) => {
    compiled = undefined;
    throw new BoatoError("internal", `boato.wasm.xz cannot be loaded: ${error.message}`);
  });
  return compiled;
}
