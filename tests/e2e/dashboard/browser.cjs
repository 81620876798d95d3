// SPDX-License-Identifier: Apache-2.0
//
// Headless Chromium, which runs for as long as the tests do.
'use strict';
const assert = require('node:assert/strict');
const path = require('node:path');
const { after, before } = require('node:test');
const { chromium } = require('playwright-core');

/** @import { Browser, Page } from 'playwright-core' */

const wide = { width: 1280, height: 800 };

/** @type {Browser} */
let browser;
before(async () => {
  browser = await chromium.launch({ executablePath: process.env['PARLEY_CHROMIUM'] });
});
after(() => browser.close());

/**
 * Opens a page once its node listens. The test fails if a script throws or breaks the policy.
 * @param {import('node:test').TestContext} context @param {string} url
 * @param {(page: Page) => Promise<unknown>} [prepare]
 */
async function open(context, url, prepare) {
  const page = await browser.newPage({ viewport: wide });
  page.setDefaultTimeout(90_000);
  /** @type {string[]} */
  const faults = [];
  page.on('pageerror', (error) => faults.push(error.message));
  page.on('console', (message) => {
    if (message.type() === 'error' && !message.text().includes('net::ERR_')) {
      faults.push(message.text());
    }
  });
  context.after(async () => {
    await page.close();
    assert.deepEqual(faults, []);
  });
  for (let tries = 0; tries < 900 && !await fetch(url).then(() => true, () => false); ++tries) {
    await page.waitForTimeout(100);
  }
  await prepare?.(page);
  await page.goto(url);
  return page;
}

/** @param {Page} page @param {string} selector @param {string | RegExp} text */
function shows(page, selector, text) {
  return page.locator(selector).filter({ hasText: text }).first().waitFor();
}

/**
 * Checks both colour schemes and a narrow window, and saves pictures if that was asked for.
 * @param {Page} page @param {string} name
 */
async function checkLayouts(page, name) {
  const folder = process.env['PARLEY_SCREENSHOTS'];
  const backgrounds = new Set();
  for (const layout of /** @type {const} */ (['dark', 'narrow', 'light'])) {
    await page.emulateMedia({ colorScheme: layout === 'dark' ? 'dark' : 'light' });
    await page.setViewportSize(layout === 'narrow' ? { width: 380, height: 800 } : wide);
    await page.waitForFunction(() => document.documentElement.scrollWidth <= window.innerWidth);
    backgrounds.add(await page.evaluate(() => getComputedStyle(document.body).backgroundColor));
    if (!folder) continue;
    await page.screenshot({ path: path.join(folder, `${name}_${layout}.png`), fullPage: true });
  }
  assert.equal(backgrounds.size, 2);
}

module.exports = { checkLayouts, open, shows };
