# SPDX-License-Identifier: Apache-2.0
"""A Celery application. Only its broker and its backend are set."""
import os
import time

from celery import Celery

app = Celery("celery_tasks", broker=os.environ.get("TASKS_BROKER"), backend="rpc://")


@app.task
def add(first, second):
    return first + second


@app.task(bind=True)
def flaky(self, failures):
    if self.request.retries < failures:
        raise self.retry(countdown=0.1)
    return self.request.retries


@app.task(acks_late=True, ignore_result=True)
def note(number):
    time.sleep(0.01)
    with open("notes", "a") as file:
        print(number, file=file)
