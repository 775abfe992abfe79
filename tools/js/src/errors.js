// SPDX-License-Identifier: Apache-2.0
// The exceptions of the package.

/** A call has failed. `code` names the kind, such as "no_quorum". */
export class BoatoError extends Error {
  name = "BoatoError";

  /**
   * @param {string} code
   * @param {string} detail
   */
  constructor(code, detail) {
    super(detail);
    this.code = code;
  }
}

/** The time is over. A publish may still take effect. */
export class Timeout extends BoatoError {
  name = "Timeout";
}

/** A subscription has met a gap, whose reason is the `code`. The subscription goes on. */
export class MissedEvents extends BoatoError {
  name = "MissedEvents";
}

/**
 * @param {string} code
 * @param {string} detail
 */
export function errorOf(code, detail) {
  return new (code === "timeout" ? Timeout : BoatoError)(code, detail);
}

/**
 * @param {unknown} error
 * @param {string} code
 * @returns {error is BoatoError}
 */
export function hasCode(error, code) {
  return error instanceof BoatoError && error.code === code;
}
