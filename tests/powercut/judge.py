# SPDX-License-Identifier: Apache-2.0
"""What was acknowledged, and whether a reader of the past got it."""
import re

RECEIPT = re.compile(rb'"id":"([0-9a-z]+):\d+:(\d+)".*"level":"(?:stored|ordered)"|"level":"(?:stored|ordered)".*"id":"([0-9a-z]+):\d+:(\d+)"')


def acknowledged(path):
    """(publisher, how many, highest number) of a publisher's receipts; its last line may be torn."""
    publisher, numbers = None, set()
    with open(path, "rb") as file:
        for line in file:
            found = RECEIPT.search(line) if line.endswith(b"\n") else None
            if found:
                publisher = (found[1] or found[3]).decode()
                numbers.add(int(found[2] or found[4]))
    return publisher, numbers


class Verdict:
    def __init__(self):
        self.acked = self.read = self.lost = self.twice = self.disorder = self.wrong = 0

    def judge(self, receipts, lines):
        """receipts: {publisher: numbers}; lines: "publisher number payload", where the payload is the number again."""
        last, got = {}, {publisher: set() for publisher in receipts}
        for line in lines:
            publisher, number, payload = line.split()
            number = int(number)
            self.read += 1
            self.wrong += payload != str(number)
            seen = got.setdefault(publisher, set())
            self.twice += number in seen
            self.disorder += number < last.get(publisher, 0)
            last[publisher] = number
            seen.add(number)
        self.acked = sum(map(len, receipts.values()))
        self.lost = sum(len(numbers - got[publisher]) for publisher, numbers in receipts.items())
        return self

    @property
    def good(self):
        return self.acked > 0 and not (self.lost or self.twice or self.disorder or self.wrong)

    def __str__(self):
        return (f"{self.acked} acknowledged, {self.read} read: {self.lost} lost, {self.twice} twice, "
                f"{self.disorder} out of order, {self.wrong} wrong")
